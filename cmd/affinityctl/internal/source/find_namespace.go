package source

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// FindNamespace returns the namespace that has the named object, or "" for a cluster-scoped object.
// It fails if no namespace or more than one has such an object.
func (s *Source) FindNamespace(ctx context.Context, ref ObjectRef) (string, error) {
	var found []string
	var err error
	switch {
	case slices.Contains(s.Files, "-") && !s.isBuffered:
		return "", fmt.Errorf("-A cannot search standard input for %s: use -n, or save the input to a file", ref)
	case len(s.Files) > 0:
		err = s.EachDocument(func(d *manifest.Document) error {
			if ref.Matches(d.Object) {
				found = append(found, d.Object.Namespace)
			}
			return nil
		})
	default:
		found, err = s.namespacesWith(ctx, ref)
	}
	if err != nil {
		return "", err
	}

	slices.Sort(found)
	found = slices.Compact(found)
	switch {
	case len(found) == 0:
		return "", exit.Error{Code: exit.CodeNegative, Err: NotFound(ref.String(), "%s not found in any namespace", ref)}
	case len(found) > 1:
		return "", fmt.Errorf("%s exists in namespaces %s: select one with -n", ref, output.JoinShort(found))
	}
	return found[0], nil
}

// namespacesWith returns the namespace of each matching object in the cluster.
func (s *Source) namespacesWith(ctx context.Context, ref ObjectRef) (found []string, err error) {
	cluster, err := s.connectSeparately()
	if err != nil {
		return nil, err
	}
	kinds, err := cluster.ResolveKind(ref.Kind)
	if err != nil {
		return nil, err
	}

	for _, kind := range kinds {
		err := cluster.Each(ctx, feed.Metadata(kind), func(object client.Object) error {
			if object.GetName() == ref.Name {
				found = append(found, object.GetNamespace())
			}
			return nil
		}, client.MatchingFields{"metadata.name": ref.Name})
		if err != nil {
			return nil, exit.Unavailable(fmt.Errorf("look for %s in all namespaces: %w; select a namespace with -n", ref, err))
		}
	}
	return found, nil
}
