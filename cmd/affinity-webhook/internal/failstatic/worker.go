package failstatic

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/internal/decisions"
	"github.com/cozystack/affinityclass/lineage/cluster"
)

// This file collects the samples of one namespace and keeps their decisions current.
//
// A batch Pod is one whose restartPolicy is not Always, such as the Pod of a Job. Such Pods come and go quickly.

const (
	// A namespace's Pods are listed every maxListInterval, to expire samples. They are listed every
	// minListInterval while it creates batch Pods or exceeds a limit.
	minListInterval = time.Minute
	maxListInterval = 10 * time.Minute
	listTimeout     = 30 * time.Second

	// takeoverTimeout is how long a new leader keeps the stored decisions while its own are incomplete.
	takeoverTimeout = 2 * time.Minute

	// Owners are not watched, so their class annotations are polled. The interval grows with the number
	// of samples, which limits polling to 20 reads a second.
	minOwnerInterval       = 10 * time.Second
	ownerIntervalPerSample = 50 * time.Millisecond
	// maxDecisionAge bounds the delay after a change of a release or a node.
	maxDecisionAge = time.Minute
)

// worker publishes the decisions of one namespace. It lists Pods in a second goroutine, so that a slow
// list cannot delay the withdrawal of a decision.
//
// A sample holds the scheduling fields that the Pods of one owner share. Samples reach the
// namespace's AffinityReplay in three steps:
//
//  1. The Pod watch (addNewPod and addUpdatedPod) and the periodic list put them into inbox.
//  2. sync moves them from inbox into set, and decides what the server would do with the next Pod of each.
//  3. sync writes the decisions, which the admission policies replay while the server is down.
type worker struct {
	*term // what the workers of all namespaces share during one term of leadership

	namespace string
	started   time.Time
	stop      context.CancelFunc
	wantsList atomic.Bool
	stored    atomic.Pointer[storedObject] // nil if it is not known

	inboxMu sync.Mutex
	inbox   inbox
	batch   sampleSet // the batch Pods that were created since the last list

	loaded bool // the stored decisions have been read; only list uses it

	// Only sync uses these.
	set      sampleSet
	counted  int  // this namespace's share of term.samples
	hasList  bool // set includes the result of a list
	tookOver bool // this leader's decisions may replace the stored ones
}

// inbox holds the samples that have arrived since the last sync.
type inbox struct {
	created   sampleSet  // from the watch
	updated   sampleSet  // from the watch
	inherited *sampleSet // from the stored decisions, or nil
	listed    *sampleSet // from the latest list, or nil
	listBegan time.Time
}

// startWorker starts the two goroutines of a namespace: one lists its Pods, and the other syncs its decisions.
func (t *term) startWorker(ctx context.Context, namespace string) *worker {
	w := &worker{term: t, namespace: namespace, started: time.Now()}
	ctx, w.stop = context.WithCancel(ctx)

	var lastList time.Time
	listIfDue := func(ctx context.Context) {
		wanted := w.wantsList.Swap(false)
		if !wanted && time.Since(lastList) <= maxListInterval {
			return
		}
		if err := w.list(ctx); err != nil {
			w.wantsList.Store(true)
			w.logFailure(ctx, err)
		}
		lastList = time.Now()
	}
	const jitterFactor = 0.1
	const sliding = true // the interval starts when a call ends
	go wait.JitterUntilWithContext(ctx, listIfDue, minListInterval, jitterFactor, sliding)

	go func() {
		wait.UntilWithContext(ctx, func(ctx context.Context) { w.logFailure(ctx, w.sync(ctx)) }, syncInterval)
		t.samples.Add(int64(-w.counted)) // the worker has stopped, so its samples no longer count
	}()
	return w
}

func (w *worker) logFailure(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		w.log.Info("could not publish the decisions of a namespace; will retry", "namespace", w.namespace, "error", err.Error())
	}
}

// addNewPod takes the JSON of a new Pod. A batch Pod counts as part of the next list, even if it has
// finished by then. Job churn then causes few writes.
func (w *worker) addNewPod(text []byte) {
	e := newEntry(text, time.Now())
	if e == nil {
		return
	}

	w.inboxMu.Lock()
	defer w.inboxMu.Unlock()
	if e.priority == batchPriority {
		w.batch.add(e)
		w.wantsList.Store(true)
	} else {
		w.inbox.created.add(e)
	}
}

// addUpdatedPod takes the JSON of a Pod that has changed. Its sample is new if a controller has just
// adopted the Pod, as after a restore from a backup.
func (w *worker) addUpdatedPod(text []byte) {
	e := newEntry(text, time.Now())
	w.inboxMu.Lock()
	defer w.inboxMu.Unlock()
	// The sample of a new batch Pod waits in w.batch for the next list. An update must not publish it sooner.
	if e != nil && w.batch.byID[e.ID] == nil {
		w.inbox.updated.add(e)
	}
}

// list reads the namespace's unfinished Pods. The first list also reads the stored decisions, so that
// a workload that has no Pods now keeps its decision through a change of leader.
func (w *worker) list(ctx context.Context) error {
	// Wait for a slot. w.lists limits how many namespaces are listed at once.
	select {
	case w.lists <- struct{}{}:
		defer func() { <-w.lists }()
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	listed := &sampleSet{}
	began := time.Now()
	pods := feed.Resource{GroupVersionKind: state.Pod.WithVersion("v1"), Resource: "pods"}
	_, err := feed.Items(ctx, w.Config, pods, w.namespace, func(text []byte) error {
		if e := newEntry(text, began); e != nil {
			listed.add(e)
		}
		return nil
	})
	if err != nil {
		return err
	}

	var inherited *sampleSet
	if !w.loaded {
		inherited, err = w.load(ctx)
		if err != nil {
			return err
		}
		w.loaded = true
	}

	// Hand the results to the next sync.
	w.inboxMu.Lock()
	defer w.inboxMu.Unlock()
	w.inbox.inherited = cmp.Or(inherited, w.inbox.inherited)
	listed.merge(&w.batch)
	w.batch = sampleSet{}
	w.inbox.listed = listed
	w.inbox.listBegan = began
	return nil
}

// sync brings the decisions up to date, and writes them if they have changed.
func (w *worker) sync(ctx context.Context) error {
	// 1. Merge the samples that have arrived since the last sync.
	w.inboxMu.Lock()
	in := w.inbox
	w.inbox = inbox{}
	w.inboxMu.Unlock()

	if in.listed != nil {
		w.set.mergeList(in.listed, in.listBegan)
		w.hasList = true
	}
	if in.inherited != nil {
		w.set.mergeMissing(in.inherited)
	}
	w.set.merge(&in.created)
	// merge replaces a known sample, which makes decide read its owners again. That is wanted for a new Pod, but not
	// for each update of a Pod, so updates only add the samples that are missing.
	w.set.mergeMissing(&in.updated)

	entries := w.set.trim()
	w.samples.Add(int64(len(entries) - w.counted))
	w.counted = len(entries)

	// 2. Decide on them.
	policies := w.Policy()
	attemptedAny, complete := w.decide(ctx, entries, policies)

	// 3. A new leader keeps the stored decisions until its own are complete, or until the timeout.
	hasAllDecisions := w.hasList && complete
	if hasAllDecisions || time.Since(w.started) > takeoverTimeout {
		w.tookOver = true
	}
	if !w.tookOver {
		return nil
	}

	// 4. Write the decisions, unless nothing has happened that could change them.
	mergedList := in.listed != nil
	if !attemptedAny && !mergedList && w.stored.Load() != nil {
		return nil
	}
	settings, _ := policies.Namespace(w.namespace)
	spec := w.set.spec(settings)
	// Only a list expires samples, and so frees space for those that were left out.
	if spec.Full {
		w.wantsList.Store(true)
	}
	return w.store(ctx, spec)
}

// decide makes the decisions that are missing or old, and stores them in the entries. complete is true
// if all owners could be read.
//
// A decision expires in two ways, because it has two kinds of input:
//
//   - Owners are not watched. After ownerInterval, they are read from the API server again, and the decision is
//     made again.
//   - The policy, releases and nodes are watched. The decision is made again when the policy changes, and after
//     maxDecisionAge for the other two. That reuses the cached owners.
func (w *worker) decide(ctx context.Context, entries []*entry, policies *policy.Snapshot) (attemptedAny, complete bool) {
	ctx, cancel := context.WithTimeout(ctx, syncInterval)
	defer cancel()

	ownerInterval := max(minOwnerInterval, time.Duration(w.samples.Load())*ownerIntervalPerSample)
	now := time.Now()
	ticket := cluster.Now() // the same moment, in the form that the cache of owners compares
	complete = true

	for _, e := range entries {
		ownersAreDue := now.Sub(e.ownersReset) >= ownerInterval
		decisionIsCurrent := e.decidedUnder == policies && now.Sub(e.decidedAt) < maxDecisionAge
		if decisionIsCurrent && !ownersAreDue {
			continue
		}
		if ownersAreDue { // make BeginAsOf refresh the owners that were cached before now
			e.ownersAsOf = ticket
			e.ownersReset = now
		}

		decision, reason := w.Decide(ctx, w.namespace, e.Sample, policies, w.Owners.BeginAsOf(w.namespace, e.ownersAsOf))
		attemptedAny = true
		e.decidedAt = now

		// After a failed read, clearing decidedAt makes the next sync try again. Until then the last
		// decision stays if the policy is the same, because it still uses only classes that the namespace
		// allows. If the policy has changed, the decision is withdrawn.
		if reason == decisions.OwnerUnreadable {
			complete = false
			e.decidedAt = time.Time{}
			if e.decidedUnder == policies {
				continue
			}
		}

		e.decision = decision
		e.reason = reason
		e.decidedUnder = policies
	}
	return attemptedAny, complete
}
