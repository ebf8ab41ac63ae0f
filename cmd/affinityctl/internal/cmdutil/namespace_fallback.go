package cmdutil

import (
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// FallBackToContextNamespace makes a command that reads all namespaces by default read only the namespace
// of the current context, for a user without cluster-wide permissions. It falls back if all of these hold:
//   - The command reads a cluster, and has neither -n nor -A.
//   - The user may list neither kind nor any of the alternatives in the whole cluster.
//   - The user may list kind in the namespace of the context.
//
// kind and the alternatives are kinds of the core API group, such as "Pod".
func (f *Flags) FallBackToContextNamespace(cmd *cobra.Command, kind string, alternatives ...string) {
	runBefore(cmd, func([]string) error {
		if len(f.Files) > 0 || *f.Namespace != "" || AllNamespaces(cmd) {
			return nil
		}

		// Connect through a copy, because Connect caches the namespace, which this function may still change.
		cluster, err := f.Fork().Connect()
		if err != nil {
			return err
		}
		list := func(kind, namespace string) error {
			items := feed.Metadata(corev1.SchemeGroupVersion.WithKind(kind))
			return cluster.Reader.List(cmd.Context(), items, client.InNamespace(namespace), client.Limit(1))
		}

		for _, clusterWide := range append([]string{kind}, alternatives...) {
			// Only Forbidden calls for the fallback. Any other error is left to the command's own reads.
			if !apierrors.IsForbidden(list(clusterWide, "")) {
				return nil
			}
		}
		if list(kind, cluster.Namespace) == nil {
			*f.Namespace = cluster.Namespace
			NoteFallback(cmd, cluster.Namespace)
		}
		return nil
	})
}

// AllNamespaces reports whether -A is set.
func AllNamespaces(cmd *cobra.Command) bool {
	all, _ := cmd.Flags().GetBool(allNamespacesFlag) // false if the command lacks the flag
	return all
}

// NoteFallback tells the user that a list covers only one namespace.
func NoteFallback(cmd *cobra.Command, namespace string) {
	output.Message(cmd.ErrOrStderr(), "Showing only namespace %s, because you may not read the whole cluster.", namespace)
}
