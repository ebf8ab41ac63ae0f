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

// completionTimeout is how long a shell waits for the names of a cluster. What cannot be read by
// then offers none: the verb itself says why.
const completionTimeout = 3 * time.Second

// sortedCompletions is what a shell is told, in order; no files beside it.
func sortedCompletions(names []string) ([]string, cobra.ShellCompDirective) {
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp // flags are parsed twice on this way
}

// RegisterCompletions gives a shell the names that the flags of the connection take.
func (f *Flags) RegisterCompletions(cmd *cobra.Command) error {
	parts := map[string]func(*clientcmdapi.Config) []string{
		"context": func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.Contexts)) },
		"cluster": func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.Clusters)) },
		"user":    func(c *clientcmdapi.Config) []string { return slices.Collect(maps.Keys(c.AuthInfos)) },
	}
	for name, of := range parts {
		err := cmd.RegisterFlagCompletionFunc(name, func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			config, err := f.ToRawKubeConfigLoader().RawConfig()
			if err != nil {
				return sortedCompletions(nil)
			}
			return sortedCompletions(of(&config))
		})
		if err != nil {
			return err
		}
	}
	return cmd.RegisterFlagCompletionFunc("namespace", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return sortedCompletions(f.listNames(cmd, state.Namespace.WithVersion("v1")))
	})
}

// listNames are those of the objects of a kind, in the namespace asked about.
func (f *Flags) listNames(cmd *cobra.Command, kind schema.GroupVersionKind) []string {
	cluster, err := f.Connect()
	if err != nil {
		return nil
	}
	ctx, done := context.WithTimeout(cmd.Context(), completionTimeout)
	defer done()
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

// CompleteNames offers the names of one kind, of the cluster or of the files that the verb reads.
func (f *Flags) CompleteNames(kind schema.GroupKind) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		row := state.Lookup(kind)
		switch {
		case len(args) > 0, slices.Contains(f.Files, "-"):
			return sortedCompletions(nil)
		case len(f.Files) == 0:
			return sortedCompletions(f.listNames(cmd, row.GroupVersionKind))
		}
		read, err := f.SourceFor(cmd).Load(cmd.Context(), state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{kind}}, kind)
		if err != nil {
			return sortedCompletions(nil)
		}
		var names []string
		for _, object := range state.Objects[client.Object](read, kind) {
			names = append(names, object.GetName())
		}
		return sortedCompletions(names)
	}
}

// CompleteObjects offers KIND/ of these kinds, or of those that have a lineage, and behind a kind
// the names of its objects.
func (f *Flags) CompleteObjects(kinds ...string) cobra.CompletionFunc {
	if len(kinds) == 0 {
		kinds = []string{"pod/", "deployment/", "statefulset/", "daemonset/", "replicaset/", "job/", "cronjob/", "helmrelease/"}
	}
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 || len(f.Files) > 0 {
			return sortedCompletions(nil)
		}
		kind, _, behind := strings.Cut(begun, "/")
		if !behind {
			names, _ := sortedCompletions(slices.Clone(kinds))
			return names, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		return sortedCompletions(f.listKindNames(cmd, kind))
	}
}

// listKindNames are KIND/NAME of the objects of a kind, as a user calls it.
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
