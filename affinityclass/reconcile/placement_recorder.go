package reconcile

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// This file records the node on which each Pod was scheduled, for namespaces in which
// AffinityClasses are enforced. Bound builds the records and queues them. Run, in placement_storage.go,
// turns recording on while this replica is the leader, and writes the queue to ConfigMaps.

// Placements records how each Pod in a governed namespace was scheduled, and stores the records in
// ConfigMaps. The Pod watch calls Bound before it updates the State; no review waits for it. It is
// safe for concurrent use.
type Placements struct {
	State     *state.State
	Scheduler *placement.Scheduler // nil for the default configuration
	Reader    client.Reader        // must not be cached
	Namespace string               // where the ConfigMaps are stored
	Keep      time.Duration        // how long records are retained
	Every     time.Duration        // the interval between writes
	// Labels is for a server that does not label Pods. It returns the class and application labels that a Pod
	// would otherwise have. If it is nil, the Pod's own labels are used.
	Labels func(context.Context, *corev1.Pod) map[string]string

	mu       sync.Mutex
	workTime *rate.Limiter // in microseconds; nil unless this replica is the leader
	pending  []string      // JSON records that are not written yet
	lost     int           // Pods that were not recorded since the last write
	history  placementHistory
}

// Limits on the cost of recording. It may use a fifth of one CPU, in bursts of up to five seconds.
// A record lists fewer candidate nodes until it fits targetRecordBytes. maxRecordBytes ensures that
// maxRecordsPerConfigMap records fit in a ConfigMap.
const (
	workMicrosPerSecond = 200_000
	workMicrosBurst     = 5_000_000
	maxPreviewSteps     = 3_000_000
	maxPendingRecords   = 20_000
	targetRecordBytes   = 1 << 10
	maxRecordBytes      = 2 << 10
)

// errTooLong reports an oversized record. The API server does not validate the labels that a Pod
// gets from its Binding, so they can have any length.
var errTooLong = errors.New("the record is too long")

// Bound records a Pod that was just bound to a node, if this replica is the leader. It skips Pods
// that were created with spec.nodeName set.
func (p *Placements) Bound(pod *corev1.Pod) {
	if _, governed := p.State.Policy().Namespace(pod.Namespace); !governed || !wasScheduled(pod) {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.workTime == nil {
		return // this replica is not the leader
	}

	// Recording blocks the Pod watch, so it has a time budget. workTime holds one token for each
	// microsecond. The cost is known only afterwards, so it is charged at the end and may leave a debt.
	// Pods are counted as lost until that debt is repaid.
	began := time.Now()
	if len(p.pending) >= maxPendingRecords || p.workTime.TokensAt(began) <= 0 {
		p.lost++
		return
	}

	text, err := p.record(pod, began)
	if err != nil {
		p.lost++
	} else {
		p.pending = append(p.pending, text)
	}

	// ReserveN would charge nothing for an amount above the burst.
	spent := min(time.Since(began).Microseconds(), workMicrosBurst)
	p.workTime.ReserveN(began, int(spent))
}

// wasScheduled reports whether the Pod was bound through a Binding, which sets PodScheduled.
func wasScheduled(pod *corev1.Pod) bool {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled {
			return c.Status == corev1.ConditionTrue
		}
	}
	return false
}

// record builds the record of a Pod, adds it to the history, and returns it as JSON. The caller must hold mu.
func (p *Placements) record(pod *corev1.Pod, now time.Time) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second) // this blocks the Pod watch
	defer cancel()

	var r *placement.Record
	var err error
	p.State.Placed(func(s *placement.Snapshot) {
		r, err = s.Record(pod, placement.Options{Limit: maxPreviewSteps, Done: ctx.Done(), Scheduler: p.Scheduler})
	})
	if err != nil {
		return "", err
	}

	// Add what the scheduling model does not know: the time, the release and the class.
	labels := pod.Labels
	if p.Labels != nil {
		labels = p.Labels(ctx, pod)
	}
	r.At = now.UTC().Format(time.RFC3339)
	r.Release = p.releaseName(pod.Namespace, labels)
	r.Class = labels[policy.ClassLabel]
	if class, err := p.State.Policy().Class(r.Class); err == nil { // without a usable class, the Pod is not outside one
		node, known := state.Object[*corev1.Node](p.State, state.Node, types.NamespacedName{Name: r.Node})
		r.Outside = known && !class.Has(node)
	}

	// Halve the list of candidates until the record is small enough.
	text, err := json.Marshal(r)
	for err == nil && len(text) > targetRecordBytes && len(r.Best) > 0 {
		r.Best = r.Best[:len(r.Best)/2]
		text, err = json.Marshal(r)
	}
	if err != nil {
		return "", err
	}
	if len(text) > maxRecordBytes {
		return "", errTooLong
	}

	p.history.add(r)
	return string(text), nil
}

// releaseName returns the release in a namespace that has a Pod's application labels, or "" if there
// is none.
func (p *Placements) releaseName(namespace string, labels map[string]string) string {
	name := labels[lineage.LabelApplicationName]
	if name == "" {
		return ""
	}
	for _, release := range p.State.Releases().Releases([]string{namespace}) {
		if release.Labels[lineage.LabelApplicationName] == name && release.Labels[lineage.LabelApplicationKind] == labels[lineage.LabelApplicationKind] {
			return release.Name
		}
	}
	return ""
}
