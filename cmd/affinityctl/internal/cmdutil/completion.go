package cmdutil

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

// This file completes object names in the shell by listing them from the cluster.

// completionTimeout limits how long shell completion waits for the cluster. On any failure it offers
// no names, and the command itself reports the error when it runs.
const completionTimeout = 3 * time.Second

// sortedCompletions returns the sorted, unique names and turns off file name completion.
func sortedCompletions(names []string) ([]string, cobra.ShellCompDirective) {
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp // cobra parses flags twice during completion, which duplicates files
}

// RegisterCompletions registers completion for --context, --cluster, --user and --namespace.
func (f *Flags) RegisterCompletions(cmd *cobra.Command) error {
	namesByFlag := map[string]func(*clientcmdapi.Config) []string{
		"context": func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.Contexts)) },
		"cluster": func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.Clusters)) },
		"user":    func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.AuthInfos)) },
	}
	for name, namesOf := range namesByFlag {
		err := cmd.RegisterFlagCompletionFunc(name, func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			config, err := f.ToRawKubeConfigLoader().RawConfig()
			if err != nil {
				return sortedCompletions(nil)
			}
			return sortedCompletions(namesOf(&config))
		})
		if err != nil {
			return err
		}
	}
	return cmd.RegisterFlagCompletionFunc("namespace", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return sortedCompletions(f.listNames(cmd, state.Namespace.WithVersion("v1")))
	})
}

// listNames returns the names of the objects of a kind in the selected namespace.
func (f *Flags) listNames(cmd *cobra.Command, kind schema.GroupVersionKind) []string {
	cluster, err := f.Connect()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	var names []string
	options := []client.ListOption{}
	if row := state.Lookup(kind.GroupKind()); row == nil || !row.Cluster {
		options = append(options, client.InNamespace(cluster.Namespace))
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

// CompleteNames completes the names of one kind, from the cluster or from the command's files.
func (f *Flags) CompleteNames(kind schema.GroupKind) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		row := state.Lookup(kind)
		switch {
		case len(args) > 0, slices.Contains(f.Files, "-"):
			return sortedCompletions(nil)
		case len(f.Files) == 0:
			return sortedCompletions(f.listNames(cmd, row.GroupVersionKind))
		}
		loaded, err := f.SourceFor(cmd).Load(cmd.Context(), state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{kind}}, kind)
		if err != nil {
			return sortedCompletions(nil)
		}
		var names []string
		for _, object := range state.Objects[client.Object](loaded, kind) {
			names = append(names, object.GetName())
		}
		return sortedCompletions(names)
	}
}

// CompleteObjects completes a KIND/NAME argument: first the kind, then the names of its objects.
// Without kinds it offers Pods, workloads and HelmReleases.
func (f *Flags) CompleteObjects(kinds ...string) cobra.CompletionFunc {
	if len(kinds) == 0 {
		kinds = []string{"pod/", "deployment/", "statefulset/", "daemonset/", "replicaset/", "job/", "cronjob/", "helmrelease/"}
	}
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 || len(f.Files) > 0 {
			return sortedCompletions(nil)
		}
		kind, _, hasSlash := strings.Cut(prefix, "/")
		if !hasSlash {
			names, _ := sortedCompletions(slices.Clone(kinds))
			return names, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		return sortedCompletions(f.listKindNames(cmd, kind))
	}
}

// listKindNames returns KIND/NAME for each object of a kind, spelling the kind as the user did.
func (f *Flags) listKindNames(cmd *cobra.Command, kind string) []string {
	cluster, err := f.Connect()
	if err != nil {
		return nil
	}
	kinds, err := cluster.ResolveKind(kind)
	if err != nil {
		return nil
	}
	names := f.listNames(cmd, kinds[0])
	for i := range names {
		names[i] = kind + "/" + names[i]
	}
	return names
}
