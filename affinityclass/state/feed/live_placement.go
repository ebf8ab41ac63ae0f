package feed

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// Places is what is placed where, as a watch keeps it, and live lists of the same for a
// review that is about to deny.
type Places struct {
	state  *state.State
	watch  *Watch
	reader client.Reader // uncached

	nodes      *lineagecluster.Group[struct{}, []*corev1.Node]
	taggedPods *lineagecluster.Group[string, []*corev1.Pod] // by namespace
	live       *lineagecluster.Group[string, *placement.Snapshot]
	versions   *lineagecluster.Group[schema.GroupKind, string]
	listLimits *lineagecluster.Shares // of the lists
	readLimits *lineagecluster.Shares // at the snapshot

	nodeListDuration, podListDuration atomic.Int64 // the last lists, in nanoseconds
}

// A burst of Pods that are about to be refused shares one list each pace; the first
// does not wait. However often refused Pods are tried again, and however large the
// cluster, a list of the same runs a quarter of the time at most. A review that would
// have to wait past its deadline cannot tell.
const (
	liveListInterval      = 100 * time.Millisecond
	liveListBackoffFactor = 4
)

// NewPlaces reads live through reader, which must not be cached.
func NewPlaces(s *state.State, watch *Watch, reader client.Reader) *Places {
	sharing := lineagecluster.Sharing{Pace: liveListInterval, PaceFactor: liveListBackoffFactor}
	return &Places{
		state: s, watch: watch, reader: reader, listLimits: newTenantLimits(), readLimits: newSnapshotLimits(),
		nodes:      lineagecluster.NewGroup[struct{}, []*corev1.Node](sharing),
		taggedPods: lineagecluster.NewGroup[string, []*corev1.Pod](sharing),
		live:       lineagecluster.NewGroup[string, *placement.Snapshot](lineagecluster.Sharing{}), // what it waits for is paced
		versions:   lineagecluster.NewGroup[schema.GroupKind, string](lineagecluster.Sharing{Pace: 20 * time.Millisecond}),
	}
}

// Read calls f with the snapshot as the watches last told it, and holds changes back
// meanwhile. It reports false, without a call, while the snapshot is not complete. f
// must not keep the snapshot, nor Read again.
func (p *Places) Read(f func(*placement.Snapshot)) bool {
	if !p.watch.HasSynced(Placed()...) {
		return false
	}
	p.state.Placed(f)
	return true
}

// Live is a snapshot of the nodes, and of the Pods of a namespace that are placed and
// bear a tag, all listed after the call began. Reviews of a namespace that ask at once
// share it: it is to be read only. It waits for its turn among the lists of the same,
// and in the share of its tenant. Its error is the API server's, or that of ctx.
func (p *Places) Live(ctx context.Context, namespace string) (*placement.Snapshot, error) {
	return p.live.Do(ctx, namespace, lineagecluster.Now(), lineagecluster.Within(p.listLimits, namespace, func(ctx context.Context) (*placement.Snapshot, error) {
		return p.readLive(ctx, namespace)
	}))
}

func (p *Places) readLive(ctx context.Context, namespace string) (*placement.Snapshot, error) {
	now := lineagecluster.Now()
	pods, err := p.taggedPods.Do(ctx, namespace, now, func(ctx context.Context) ([]*corev1.Pod, error) {
		return p.listTaggedPods(ctx, namespace)
	})
	if err != nil {
		return nil, err
	}
	nodes, err := p.nodes.Do(ctx, struct{}{}, now, p.listNodes)
	if err != nil {
		return nil, err
	}
	snapshot := placement.NewSnapshot()
	for _, node := range nodes {
		snapshot.SetNode(node)
	}
	for _, pod := range pods {
		snapshot.SetPod(pod)
	}
	return snapshot, nil
}

func (p *Places) listNodes(ctx context.Context) ([]*corev1.Node, error) {
	defer recordDuration(&p.nodeListDuration)()
	return listLive[*corev1.Node](ctx, p.reader, state.Node, "")
}

// listTaggedPods lists all placed Pods of a namespace, since no selector says "any tag".
func (p *Places) listTaggedPods(ctx context.Context, namespace string) ([]*corev1.Pod, error) {
	defer recordDuration(&p.podListDuration)()
	return listLive[*corev1.Pod](withListShape(ctx, state.TagsShape()), p.reader, state.Pod, namespace)
}

// listLive lists the objects of a kind that a watch would follow, cut to all that a constraint
// on tags reads.
func listLive[T client.Object](ctx context.Context, reader client.Reader, kind schema.GroupKind, namespace string) (found []T, err error) {
	entry, options := state.Lookup(kind), state.Options{Extent: state.TagsOnly}
	selected, err := fields.ParseSelector(watchFieldSelector(entry))
	if err != nil {
		return nil, err
	}
	list, err := Cluster{}.emptyList(entry)
	if err == nil {
		err = Cluster{Reader: reader}.Each(ctx, list, func(object client.Object) error {
			if typed, ok := object.(T); ok && entry.Counts(options, object) {
				entry.Cut(options, object)
				found = append(found, typed)
			}
			return nil
		}, client.InNamespace(namespace), client.MatchingFieldsSelector{Selector: selected})
	}
	return found, wrapListError(entry.Resource, err)
}

// recordDuration notes how long it is until what it gives is called.
func recordDuration(took *atomic.Int64) func() {
	began := time.Now()
	return func() { took.Store(int64(time.Since(began))) }
}

// Age is how long ago the API server was last heard of what is placed.
func (p *Places) Age() time.Duration { return p.watch.Age() }

// newSnapshotLimits are the turns at a snapshot: one for each tenant, as often as it is free.
func newSnapshotLimits() *lineagecluster.Shares {
	const unlimitedQPS = 1e9
	return lineagecluster.NewShares(lineagecluster.Share{Holder: tenantv1.Top, Concurrency: 1, QPS: unlimitedQPS})
}

// ReadFor is Read in the turn of a namespace's tenant; false also when done is closed before that.
// Changes wait for all who read, and later readers for the changes: so a tenant reads once at a
// time, and then leaves the snapshot alone for as long as it has held it.
func (p *Places) ReadFor(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool {
	leave, err := p.readLimits.Enter(wait.ContextForChannel(done), namespace)
	if err != nil {
		return false
	}
	var held time.Duration
	defer func() {
		if held < time.Millisecond { // a timer would be late by more
			leave()
			return
		}
		time.AfterFunc(held, leave)
	}()
	return p.Read(func(s *placement.Snapshot) {
		began := time.Now()
		f(s)
		held = time.Since(began)
	})
}

// ReadSince is ReadFor of a snapshot that has all that was stored before the call, and so is
// as good as a list read live. It reports false when that could not be shown in time, and
// what f saw is nothing then.
//
// The API server tells the version at which it is; a watch that has reached it has told of
// everything before (https://kep.k8s.io/2340 does the same within the API server). The
// larger a cluster, the more is told of it, and the sooner that is; a quiet one is small,
// and is listed. So nobody waits here for longer than the last lists took.
func (p *Places) ReadSince(ctx context.Context, namespace string, f func(*placement.Snapshot)) bool {
	timeout := time.Duration(p.nodeListDuration.Load() + p.podListDuration.Load())
	if timeout < liveListInterval || !p.watch.HasSynced(Placed()...) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	now := lineagecluster.Now()
	stored := map[schema.GroupKind]string{}
	for _, kind := range []schema.GroupKind{state.Node, state.Pod} {
		version, err := p.versions.Do(ctx, kind, now, func(ctx context.Context) (string, error) { return p.latestResourceVersion(ctx, kind) })
		if err != nil || !p.watch.kinds[kind].waitForVersion(ctx, version) {
			return false
		}
		stored[kind] = version
	}
	return p.ReadFor(ctx.Done(), namespace, f) &&
		p.watch.kinds[state.Node].hasVersion(stored[state.Node]) && p.watch.kinds[state.Pod].hasVersion(stored[state.Pod])
}

// latestResourceVersion is that of the newest that the API server has stored, of whatever kind. Without
// a version of its own a list is never older than the question.
func (p *Places) latestResourceVersion(ctx context.Context, kind schema.GroupKind) (string, error) {
	list := Metadata(state.Lookup(kind).GroupVersionKind)
	if err := p.reader.List(ctx, list, client.Limit(1)); err != nil {
		return "", fmt.Errorf("ask for the version of %s: %w", state.Resource(kind), err)
	}
	return list.GetResourceVersion(), nil
}
