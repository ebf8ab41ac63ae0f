package cmdutil

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file completes object names in the shell by listing them from the cluster.

// completionTimeout limits how long shell completion waits for the cluster. On any failure it offers
// no names, and the command itself reports the error when it runs.
const completionTimeout = 3 * time.Second

// sortedCompletions returns the sorted, unique names and turns off file name completion.
func sortedCompletions(names []string) ([]string, cobra.ShellCompDirective) {
	slices.Sort(names)
	unique := slices.Compact(names) // cobra parses flags twice during completion, so each file is read twice
	return unique, cobra.ShellCompDirectiveNoFileComp
}

// RegisterCompletions registers completion for the connection flags, and for the flags that name a
// namespace, a class, a release or a node.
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

	kindByFlag := map[string]schema.GroupKind{
		"namespace": state.Namespace, "server-namespace": state.Namespace,
		"class": state.AffinityClass, "release": state.HelmRelease, "node": state.Node,
	}
	for name, kind := range kindByFlag {
		_, hasCompletion := cmd.GetFlagCompletionFunc(name)
		hasFlag := cmd.Flags().Lookup(name) != nil
		if hasCompletion || !hasFlag {
			continue
		}
		err := cmd.RegisterFlagCompletionFunc(name, func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			// Pass no arguments, because CompleteNames offers nothing once the command has one.
			return f.CompleteNames(kind)(cmd, nil, prefix)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// completeFromCluster offers the names that list returns within completionTimeout. It does not wait for
// list after that, because API discovery and credential plugins ignore the context.
func completeFromCluster(cmd *cobra.Command, list func(context.Context) []string) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()

	listed := make(chan []string, 1)
	go func() { listed <- list(ctx) }()
	select {
	case names := <-listed:
		return sortedCompletions(names)
	case <-ctx.Done():
		return sortedCompletions(nil)
	}
}

// listNames returns the names of the objects of a kind in the selected namespace.
func (f *Flags) listNames(ctx context.Context, kind schema.GroupVersionKind) []string {
	cluster, err := f.Connect()
	if err != nil {
		return nil
	}

	var names []string
	options := []client.ListOption{}
	// A kind that package state does not know, such as an operator's resource, is assumed to be namespaced.
	known := state.Lookup(kind.GroupKind())
	isClusterScoped := known != nil && known.Cluster
	if !isClusterScoped {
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
		var files []string
		for _, name := range []string{"snapshot", "classes"} {
			values, _ := cmd.Flags().GetStringArray(name) // empty if the command lacks the flag
			files = append(files, values...)
		}

		switch {
		case len(args) > 0: // the name is already given
			return sortedCompletions(nil)
		case slices.Contains(files, "-"): // reading stdin would block the shell
			return sortedCompletions(nil)
		case len(files) == 0:
			return completeFromCluster(cmd, func(ctx context.Context) []string { return f.listNames(ctx, state.Lookup(kind).GroupVersionKind) })
		}

		var names []string
		err := f.FileReader(metav1.NamespaceDefault).Each(files, func(d *manifest.Document) error {
			if d.Object.GroupKind != kind {
				return nil
			}
			ignoresNamespace := *f.Namespace == "" || state.Lookup(kind).Cluster // no -n, or a cluster-scoped kind
			if ignoresNamespace || d.Object.Namespace == *f.Namespace {
				names = append(names, d.Object.Name)
			}
			return nil
		})
		if err != nil {
			return sortedCompletions(nil)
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
		// Objects are completed only from a cluster, and only for the first argument.
		if len(args) > 0 || len(f.Files) > 0 {
			return sortedCompletions(nil)
		}
		kind, _, hasSlash := strings.Cut(prefix, "/")
		if !hasSlash {
			names, _ := sortedCompletions(slices.Clone(kinds))
			return names, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		return completeFromCluster(cmd, func(ctx context.Context) []string { return f.listKindNames(ctx, kind) })
	}
}

// listKindNames returns KIND/NAME for each object of a kind, spelling the kind as the user did.
func (f *Flags) listKindNames(ctx context.Context, kind string) []string {
	cluster, err := f.Connect()
	if err != nil {
		return nil
	}
	kinds, err := cluster.ResolveKind(kind)
	if err != nil {
		return nil
	}
	names := f.listNames(ctx, kinds[0]) // the first is the kind that kubectl would choose
	return output.MapSlice(names, func(name string) string { return kind + "/" + name })
}
