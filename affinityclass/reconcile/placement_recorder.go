package reconcile

import (
	"cmp"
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

// Placements records how the Pods of governed namespaces came to their nodes. It is told of
// each Pod that was bound, by the goroutine that follows Pods and before the State has it
// there; no review waits for it. It is safe for concurrent use.
type Placements struct {
	State     *state.State
	Scheduler *placement.Scheduler // nil for one without a configuration
	Reader    client.Reader        // not cached
	Namespace string               // of the ConfigMaps that hold the records
	Keep      time.Duration        // how long they are kept
	Every     time.Duration        // between two writes

	mu       sync.Mutex
	workTime *rate.Limiter // of microseconds; nil while this replica is not elected
	pending  []string      // records in JSON that are to be written
	lost     int           // Pods that were not recorded since the last write
	history  placementHistory
}

// The bounds of what recording takes: a fifth of one processor, but for five seconds at
// once; steps of one preview; and records in memory, of a KiB each where fewer candidates
// make them so, and never of more than a ConfigMap holds of recordsInOne.
const (
	workMicrosPerSecond = 200_000
	workMicrosBurst     = 5_000_000
	maxPreviewSteps     = 3_000_000
	maxPendingRecords   = 20_000
	targetRecordBytes   = 1 << 10
	maxRecordBytes      = 2 << 10
)

// errTooLong is of a Pod with a label of any length: nobody looks at those that its binding gives it.
var errTooLong = errors.New("the record is too long")

// Bound records a Pod that was just bound, where this replica is elected. One that named its
// node itself was placed by nobody.
func (p *Placements) Bound(pod *corev1.Pod) {
	if _, governed := p.State.Policy().Namespace(pod.Namespace); !governed || !wasScheduled(pod) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	began := time.Now()
	switch {
	case p.workTime == nil:
		return
	case len(p.pending) >= maxPendingRecords || p.workTime.TokensAt(began) <= 0:
		p.lost++
		return
	}
	if text, err := p.record(pod, began); err != nil {
		p.lost++
	} else {
		p.pending = append(p.pending, text)
	}
	p.workTime.ReserveN(began, int(min(time.Since(began).Microseconds(), workMicrosBurst)))
}

// wasScheduled says whether the API server was told to bind the Pod, which notes it.
func wasScheduled(pod *corev1.Pod) bool {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled {
			return c.Status == corev1.ConditionTrue
		}
	}
	return false
}

func (p *Placements) record(pod *corev1.Pod, now time.Time) (string, error) {
	var r *placement.Record
	var err error
	ctx, end := context.WithTimeout(context.Background(), 3*time.Second) // all Pods wait
	defer end()
	p.State.Placed(func(s *placement.Snapshot) {
		r, err = s.Record(pod, placement.Options{Limit: maxPreviewSteps, Done: ctx.Done(), Scheduler: p.Scheduler})
	})
	if err != nil {
		return "", err
	}
	r.At, r.Release, r.Class = now.UTC().Format(time.RFC3339), p.releaseName(pod), pod.Labels[policy.ClassLabel]
	if class, err := p.State.Policy().Class(r.Class); err == nil {
		node, known := state.Object[*corev1.Node](p.State, state.Node, types.NamespacedName{Name: r.Node})
		r.Outside = known && !class.Has(node)
	}
	text, err := json.Marshal(r)
	for err == nil && len(text) > targetRecordBytes && len(r.Best) > 0 {
		r.Best = r.Best[:len(r.Best)/2]
		text, err = json.Marshal(r)
	}
	if err != nil || len(text) > maxRecordBytes {
		return "", cmp.Or(err, errTooLong)
	}
	p.history.add(r)
	return string(text), nil
}

// releaseName is the one of the Pod's namespace whose application the Pod's labels name; empty
// for none.
func (p *Placements) releaseName(pod *corev1.Pod) string {
	name := pod.Labels[lineage.LabelApplicationName]
	if name == "" {
		return ""
	}
	for _, release := range p.State.Releases().Releases([]string{pod.Namespace}) {
		if release.Labels[lineage.LabelApplicationName] == name && release.Labels[lineage.LabelApplicationKind] == pod.Labels[lineage.LabelApplicationKind] {
			return release.Name
		}
	}
	return ""
}
