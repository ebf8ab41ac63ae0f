package main

import (
	"context"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// running visits the workloads of a namespace, or with "" of all, the resources of operators
// and the Pods that have not finished, and the objects of more kinds. What the user may not
// list of these is given, unless that is all.
func (c *cluster) running(ctx context.Context, namespace string, visit func(*manifest.Document) error, more ...schema.GroupKind) (unlisted []error, err error) {
	return c.each(append(runningKinds(), more...), func(kind feed.Resource) error { return feed.Documents(ctx, c.config, kind, namespace, visit) })
}

func runningKinds() []schema.GroupKind {
	return slices.Concat(workload.BuiltInKinds(), workload.Operators().Kinds(), []schema.GroupKind{state.Pod})
}

// each lists those of the kinds that are served, as running does.
func (c *cluster) each(wanted []schema.GroupKind, list func(feed.Resource) error) (unlisted []error, err error) {
	kinds, err := feed.Served(c.kinds, wanted...)
	if err != nil {
		return nil, unread(err)
	}
	for _, kind := range kinds {
		switch err := list(kind); {
		case isExit(err):
			return nil, err
		case apierrors.IsForbidden(err):
			unlisted = append(unlisted, err)
		case err != nil:
			return nil, unread(err)
		}
	}
	if len(unlisted) == len(kinds) {
		err = unread(errors.Join(unlisted...))
	}
	return unlisted, err
}
