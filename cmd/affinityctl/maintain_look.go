package main

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
)

// look reads what bears on a plan. Of a cluster, the nodes are read first and then what is on
// those that are meant, so that a slip is told at once.
func (o *maintainOptions) look(ctx context.Context, src *source, line *output.Progress) (*preview.Site, *state.State, error) {
	whole := []schema.GroupKind{state.Node, state.DisruptionBudget, state.AffinityClass, state.PriorityClass, state.Namespace}
	of, seen := func(string) bool { return true }, preview.NewSeen()
	if len(src.files) == 0 {
		read, err := src.known(ctx, state.Options{Extent: state.PoliciesOnly, Whole: whole[:1]}, state.Node, state.AffinityClass)
		if err == nil {
			err = need(read, "", state.Node)
		}
		if err != nil {
			return nil, nil, err
		}
		nodes, err := o.choose(src, read)
		if err != nil {
			return nil, nil, err
		}
		of, seen = func(node string) bool { return slices.Contains(nodes.names, node) }, nil
	}
	site := preview.NewSite(of, func(objects int) { line.Say("%d objects read", objects) }, seen)
	options := state.Options{Whole: whole, Observe: state.Observer{Object: site.Object}}
	read, err := src.known(ctx, options, append(state.Placing(), state.DisruptionBudget, state.AffinityClass)...)
	if err != nil {
		return nil, nil, err
	}
	if len(src.files) > 0 && read.Held(state.Pod) == 0 {
		return nil, nil, preview.ErrNoPods
	}
	return site, read, need(read, "", state.Node, state.Pod)
}

// sameCluster are the flags by which kubectl finds the cluster that was read.
func sameCluster(src *source) []string {
	if len(src.files) > 0 {
		return nil
	}
	var flags []string
	add := func(name, value string) {
		if value != "" {
			flags = append(flags, "--"+name+"="+value)
		}
	}
	context := *src.Context
	if config, err := src.ToRawKubeConfigLoader().RawConfig(); err == nil && context == "" {
		context = config.CurrentContext
	}
	add("kubeconfig", *src.KubeConfig)
	add("context", context)
	add("cluster", *src.ClusterName)
	add("user", *src.AuthInfoName)
	add("server", *src.APIServer)
	return flags
}
