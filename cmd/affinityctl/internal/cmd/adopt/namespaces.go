package adopt

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// selection holds the namespaces of the command line: either names or a label selector.
type selection struct {
	names    []string
	selector string
}

// isList reports whether the output is a List. It is, unless the user gave exactly one name. As in kubectl, a
// selector gives a List even if it matches one namespace.
func (s selection) isList() bool { return len(s.names) != 1 }

// read returns the selected Namespaces, sorted by name. It fails if there are none.
func (s selection) read(ctx context.Context, src *source.Source) ([]*corev1.Namespace, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	if s.selector != "" {
		return listNamespaces(ctx, cluster, s.selector)
	}

	var found []*corev1.Namespace
	for _, name := range slices.Compact(slices.Sorted(slices.Values(s.names))) {
		namespace, err := getNamespace(ctx, cluster, name)
		if err != nil {
			return nil, err
		}
		found = append(found, namespace)
	}
	return found, nil
}

// withoutExcluded leaves out the namespaces that no label can govern. Naming such a namespace is an error.
func (s selection) withoutExcluded(src *source.Source, all []*corev1.Namespace) (kept []*corev1.Namespace, _ error) {
	const excluded = "namespace %s is never governed: it is excluded by name or labelled cozystack.io/system"
	for _, namespace := range all {
		// Find out whether an enforce label would govern the namespace. Any mode will do for that.
		labelled := labels.Merge(namespace.Labels, labels.Set{policy.EnforceLabel: string(policy.Audit)})
		_, governed := src.Rules.Scope.ModeOf(namespace.Name, labelled)
		switch {
		case governed:
			kept = append(kept, namespace)
		case s.selector == "":
			return nil, fmt.Errorf(excluded, namespace.Name)
		default:
			output.Message(src.Stderr, "skipped: "+excluded, namespace.Name)
		}
	}

	if len(kept) == 0 {
		return nil, fmt.Errorf("the selector %q matches only namespaces that are never governed", s.selector)
	}
	return kept, nil
}

// findNamespaces returns the named Namespaces of a State. It fails if one was deleted since the command started.
func findNamespaces(read *state.State, names []string) ([]*corev1.Namespace, error) {
	found := make([]*corev1.Namespace, len(names))
	for i, name := range names {
		var exists bool
		if found[i], exists = state.Object[*corev1.Namespace](read, state.Namespace, client.ObjectKey{Name: name}); !exists {
			return nil, fmt.Errorf("namespace %s not found", name)
		}
	}
	return found, nil
}

func getNamespace(ctx context.Context, cluster *source.Cluster, name string) (*corev1.Namespace, error) {
	namespace := &corev1.Namespace{}
	err := cluster.Reader.Get(ctx, client.ObjectKey{Name: name}, namespace)
	switch {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("namespace %s not found", name)
	case err != nil:
		return nil, exit.Unavailable(fmt.Errorf("read namespace %s: %w", name, err))
	}
	return namespace, nil
}

// listNamespaces returns the Namespaces that match a selector and are not being deleted.
func listNamespaces(ctx context.Context, cluster *source.Cluster, text string) (found []*corev1.Namespace, _ error) {
	selector, err := labels.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("--selector: %w", err)
	}
	if selector.Empty() {
		return nil, fmt.Errorf("--selector: %q names no label", text)
	}

	var list corev1.NamespaceList
	if err := cluster.Reader.List(ctx, &list, client.MatchingLabelsSelector{Selector: selector}); err != nil {
		return nil, exit.Unavailable(fmt.Errorf("list namespaces: %w", err))
	}

	for i := range list.Items {
		if list.Items[i].DeletionTimestamp == nil {
			found = append(found, &list.Items[i])
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("no namespace matches the selector %q", text)
	}
	return found, nil
}
