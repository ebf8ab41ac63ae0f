package main

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

// completions gives a shell the values that flags take. No verb takes a file but by a
// flag, so none is offered as an argument. Cobra keeps what it is told here, and with it the verb,
// until the program ends.
func completions(cmd *cobra.Command) error {
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	var failed error
	cmd.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		if namespace, ok := flag.Value.(namespaceFlag); ok && failed == nil {
			failed = namespace.of.completes(cmd)
		}
		values := valuesOf(flag)
		if len(values) == 0 || failed != nil {
			return
		}
		if _, known := cmd.GetFlagCompletionFunc(flag.Name); !known {
			failed = cmd.RegisterFlagCompletionFunc(flag.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, verb := range cmd.Commands() {
		if failed == nil && verb.Name() != "completion" {
			failed = completions(verb)
		}
	}
	return failed
}

// valuesOf are the values of a flag that takes a few known ones.
func valuesOf(flag *pflag.Flag) []string {
	switch value := flag.Value.(type) {
	case interface{ Values() []string }:
		return value.Values()
	case *policy.Mode:
		return words(policy.Modes())
	case *state.TenantSource:
		return words([]state.TenantSource{state.FromTenants, state.FromReleases})
	}
	if flag.Name == "profile" {
		return words(placement.Profiles())
	}
	return nil
}

func words[T ~string](all []T) []string {
	var found []string
	for _, word := range all {
		found = append(found, string(word))
	}
	return found
}

// patience is how long a shell waits for the names of a cluster. What cannot be read by
// then offers none: the verb itself says why.
const patience = 3 * time.Second

// offer is what a shell is told, in order; no files beside it.
func offer(names []string) ([]string, cobra.ShellCompDirective) {
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp // flags are parsed twice on this way
}

// completes gives a shell the names that the flags of the connection take.
func (f *commonFlags) completes(cmd *cobra.Command) error {
	parts := map[string]func(*clientcmdapi.Config) []string{
		"context": func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.Contexts)) },
		"cluster": func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.Clusters)) },
		"user":    func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.AuthInfos)) },
	}
	for name, of := range parts {
		err := cmd.RegisterFlagCompletionFunc(name, func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			config, err := f.ToRawKubeConfigLoader().RawConfig()
			if err != nil {
				return offer(nil)
			}
			return offer(of(&config))
		})
		if err != nil {
			return err
		}
	}
	return cmd.RegisterFlagCompletionFunc("namespace", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return offer(f.names(cmd, state.Namespace.WithVersion("v1")))
	})
}

// names are those of the objects of a kind, in the namespace asked about.
func (f *commonFlags) names(cmd *cobra.Command, kind schema.GroupVersionKind) []string {
	cluster, err := f.connect()
	if err != nil {
		return nil
	}
	ctx, done := context.WithTimeout(cmd.Context(), patience)
	defer done()
	var names []string
	options := []client.ListOption{}
	if row := state.Lookup(kind.GroupKind()); row == nil || !row.Cluster {
		options = append(options, client.InNamespace(cluster.namespace))
	}
	err = cluster.Each(ctx, feed.Metadata(kind), func(object client.Object) error {
		names = append(names, object.GetName())
		return nil
	}, options...)
	if err != nil {
		return nil
	}
	return names
}

// namesOf offers the names of one kind, of the cluster or of the files that the verb reads.
func (f *commonFlags) namesOf(kind schema.GroupKind) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		row := state.Lookup(kind)
		switch {
		case len(args) > 0, slices.Contains(f.files, "-"):
			return offer(nil)
		case len(f.files) == 0:
			return offer(f.names(cmd, row.GroupVersionKind))
		}
		read, err := f.sourceFor(cmd).state(cmd.Context(), state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{kind}}, kind)
		if err != nil {
			return offer(nil)
		}
		var names []string
		for _, object := range state.Objects[client.Object](read, kind) {
			names = append(names, object.GetName())
		}
		return offer(names)
	}
}

// objects offers KIND/ of these kinds, or of those that have a lineage, and behind a kind
// the names of its objects.
func (f *commonFlags) objects(kinds ...string) cobra.CompletionFunc {
	if len(kinds) == 0 {
		kinds = []string{"pod/", "deployment/", "statefulset/", "daemonset/", "replicaset/", "job/", "cronjob/", "helmrelease/"}
	}
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 || len(f.files) > 0 {
			return offer(nil)
		}
		kind, _, behind := strings.Cut(begun, "/")
		if !behind {
			names, _ := offer(slices.Clone(kinds))
			return names, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		return offer(f.namesBehind(cmd, kind))
	}
}

// namesBehind are KIND/NAME of the objects of a kind, as a user calls it.
func (f *commonFlags) namesBehind(cmd *cobra.Command, kind string) []string {
	cluster, err := f.connect()
	if err != nil {
		return nil
	}
	kinds, err := cluster.meant(kind)
	if err != nil {
		return nil
	}
	names := f.names(cmd, kinds[0])
	for i := range names {
		names[i] = kind + "/" + names[i]
	}
	return names
}
