package feed

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// glance is how often it is looked whether a watch has reached a version.
const glance = 5 * time.Millisecond

// ReadSince is ReadFor of a snapshot that has all that was stored before the call, and so is
// as good as a list read live. It reports false when that could not be shown in time, and
// what f saw is nothing then.
//
// The API server tells the version at which it is; a watch that has reached it has told of
// everything before (https://kep.k8s.io/2340 does the same within the API server). The
// larger a cluster, the more is told of it, and the sooner that is; a quiet one is small,
// and is listed. So nobody waits here for longer than the last lists took.
func (i *Places) ReadSince(ctx context.Context, namespace string, f func(*placement.Snapshot)) bool {
	patience := time.Duration(i.nodesTook.Load() + i.bearersTook.Load())
	if patience < livePace || !i.watch.HasSynced(Placed()...) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	now := lineagecluster.Now()
	stored := map[schema.GroupKind]string{}
	for _, kind := range []schema.GroupKind{state.Node, state.Pod} {
		version, err := i.versions.Do(ctx, kind, now, func(ctx context.Context) (string, error) { return i.version(ctx, kind) })
		if err != nil || !i.watch.kinds[kind].reach(ctx, version) {
			return false
		}
		stored[kind] = version
	}
	return i.ReadFor(ctx.Done(), namespace, f) &&
		i.watch.kinds[state.Node].has(stored[state.Node]) && i.watch.kinds[state.Pod].has(stored[state.Pod])
}

// version is that of the newest that the API server has stored, of whatever kind. Without
// a version of its own a list is never older than the question.
func (i *Places) version(ctx context.Context, kind schema.GroupKind) (string, error) {
	list := Metadata(state.Lookup(kind).GroupVersionKind)
	if err := i.reader.List(ctx, list, client.Limit(1)); err != nil {
		return "", fmt.Errorf("ask for the version of %s: %w", state.Resource(kind), err)
	}
	return list.GetResourceVersion(), nil
}

// reach waits until the State has all of the kind up to a version; false when ctx ended
// before.
func (f *follow) reach(ctx context.Context, version string) bool {
	for !f.has(version) {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(glance):
		}
	}
	return true
}

// has says whether the State has all of the kind up to a version.
func (f *follow) has(version string) bool {
	upTo, _ := f.upTo.Load().(string)
	order, err := resourceversion.CompareResourceVersion(upTo, version)
	return err == nil && order >= 0
}
