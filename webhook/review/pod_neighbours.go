package review

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// State tells what is placed where.
type State interface {
	// Read calls f with what watches last told; false, without a call, while that is
	// not complete.
	Read(f func(*placement.Snapshot)) bool
	// Live is the nodes, and the placed bearers of tags in a namespace, read after the
	// call began.
	Live(ctx context.Context, namespace string) (*placement.Snapshot, error)
}

// Aged is a State that may lag behind the cluster; others read it when they are asked.
type Aged interface {
	// Age is how long ago it last heard of the cluster.
	Age() time.Duration
}

// Following is a State whose memory can catch up with the cluster, where lists take long.
type Following interface {
	// ReadSince is Read of a snapshot that has all that was stored before the call; false
	// when that could not be shown in time, and what f saw is nothing then.
	ReadSince(ctx context.Context, namespace string, f func(*placement.Snapshot)) bool
}

// Shared is a State that many tenants ask, each in its turn.
type Shared interface {
	// ReadFor is Read in the turn of a namespace; false also when done is closed before that.
	ReadFor(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool
}

func (r *Reviewer) read(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool {
	if shared, ok := r.options.State.(Shared); ok {
		return shared.ReadFor(done, namespace, f)
	}
	return r.options.State.Read(f)
}

// satisfiable asks of a Pod that is let in whether the present state leaves it a node,
// for what it requires of its neighbours: a denial, once a live read agrees, when it
// is this requirement that leaves none. A shortage is never one. Nothing is read, from
// memory either, of a Pod that requires nothing.
func (r *Reviewer) satisfiable(ctx context.Context, p *podReview, v Verdict) Verdict {
	if !r.asksState() || !v.Admits() {
		return v
	}
	value := p.required()
	if value.Empty() {
		return v
	}
	denied, ok := r.constrained(ctx, p, value)
	denied.Facts.Action = string(cmp.Or(r.options.UnsatisfiableRequire, v1alpha1.Deny)) // no class and no mode softens it
	switch {
	case ok:
		return v
	case r.options.UnsatisfiableRequire == v1alpha1.Warn, p.request.gated():
		v.Facts.Tolerated, v.Facts.Err = denied.Reason, cmp.Or(v.Facts.Err, denied.Facts.Err)
		return v.alsoWarn(denied.Message)
	}
	denied.Warnings = v.Warnings
	return denied
}

// deadEnd is what to say of a template whose first Pod would wait for its own like: it
// requires a tag that it bears itself and that no placed Pod does. Memory is enough for a
// warning, and nothing is said without.
func (r *Reviewer) deadEnd(ctx context.Context, p *podReview) string {
	value := p.required()
	if !r.asksState() || len(value.RequireWith) == 0 {
		return ""
	}
	asked, err := placement.FromPodBounded(p.request.placed(value))
	if err != nil {
		return ""
	}
	var first []string
	r.read(ctx.Done(), p.request.Namespace, func(s *placement.Snapshot) { first = s.Constrain(asked).FirstOfGroup })
	if len(first) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %s", p.title(), firstOfGroup(first))
}

// firstOfGroup is the way out for a Pod that would begin a group of its own like.
func firstOfGroup(tags []string) string {
	return fmt.Sprintf("it bears %s itself and no placed Pod of its namespace does: begin the group with a Pod that "+
		"bears the tag and does not ask for it, or ask by %s", quoted(strings.Join(tags, ", ")), binaryaffinity.PreferWith)
}

// constrained is the denial of a Pod whose requirement leaves no node; true when it
// leaves one. What memory has not is read live, and so is what would deny. A Pod that
// names its node is read live in any case: no scheduler judges it after us.
func (r *Reviewer) constrained(ctx context.Context, p *podReview, value binaryaffinity.Value) (Verdict, bool) {
	now, err := r.neighbours(ctx, p, value)
	switch {
	case err != nil:
		return p.neighboursUnread(err), false
	case !now.Broken:
		return Verdict{}, true
	}
	return p.requireUnsatisfied(now, value), false
}

func (r *Reviewer) neighbours(ctx context.Context, p *podReview, value binaryaffinity.Value) (*Neighbours, error) {
	if then, again := r.options.State.(remembered); again && then.Neighbours != nil {
		return then.Neighbours, nil
	}
	asked, err := placement.FromPodBounded(p.request.placed(value))
	if err != nil {
		return nil, err
	}
	var now *placement.Constraint
	known := r.read(ctx.Done(), p.request.Namespace, func(s *placement.Snapshot) { now = s.Constrain(asked) })
	if !known || now.Broken() || p.request.Pod.Spec.NodeName != "" {
		if now, err = r.constrainLive(ctx, p.request.Namespace, asked); err != nil {
			return nil, err
		}
	}
	if now.Cut {
		return nil, placement.ErrTooMuch
	}
	found := neighboursIn(now)
	if rec, on := ctx.Value(listening{}).(*Recording); on {
		rec.Neighbours = found
	}
	return found, nil
}

// constrainLive asks what was read, or is known to hold, since the call began.
func (r *Reviewer) constrainLive(ctx context.Context, namespace string, asked *placement.Request) (*placement.Constraint, error) {
	var now *placement.Constraint
	if s, ok := r.options.State.(Following); ok && s.ReadSince(ctx, namespace, func(s *placement.Snapshot) { now = s.Constrain(asked) }) {
		return now, nil
	}
	live, err := r.options.State.Live(ctx, namespace)
	if err != nil {
		return nil, err
	}
	return live.Constrain(asked), nil
}

// required is the half of the Pod's value that filters. A value that cannot be read
// was denied before. A Pod that exists is held to the terms that it was given with its
// value then: the annotation may have changed since, and binds the next Pod.
func (p *podReview) required() binaryaffinity.Value {
	annotations := p.request.Pod.Metadata.Annotations
	if p.request.ready == nil {
		parsed, _ := binaryaffinity.Of(annotations, binaryField())
		return binaryaffinity.Value{RequireWith: parsed.Value.RequireWith, RequireWithout: parsed.Value.RequireWithout}
	}
	// The record tells the terms of the value from those that the Pod had of its own.
	// Whoever changes it is judged by kube-scheduler alone, by the same terms.
	given, _ := binaryaffinity.Parse(annotations[binaryaffinity.TranslatedAnnotation], nil)
	return binaryaffinity.Bound(given.Value, p.request.Pod.Spec.Affinity.ToPods())
}

// placed is the part of the Pod by which the stages before the constraint judge it,
// and what it requires.
func (r *Request) placed(value binaryaffinity.Value) *corev1.Pod {
	meta, spec := &r.Pod.Metadata, &r.Pod.Spec
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: r.Namespace, Name: meta.Name, GenerateName: meta.GenerateName, UID: meta.UID,
		Labels: meta.Labels, Annotations: map[string]string{binaryaffinity.Annotation: value.String()},
	}}
	pod.Spec.NodeName, pod.Spec.NodeSelector, pod.Spec.Tolerations = spec.NodeName, spec.NodeSelector, spec.Tolerations
	if spec.NodeName != "" { // it passes cordons and taints, which kube-scheduler minds
		pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	if a := spec.Affinity; a != nil && a.NodeAffinity != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: a.NodeAffinity.Required,
		}}
	}
	return pod
}

// requireUnsatisfied says how many nodes there were and why each will not do. Nothing
// is said of which they are, nor of those that other stages dropped.
func (p *podReview) requireUnsatisfied(now *Neighbours, value binaryaffinity.Value) Verdict {
	d := &denial{
		kind: Denied, reason: RequireUnsatisfied, code: http.StatusConflict,
		cause: CauseBinary, field: binaryField().String(),
		what: fmt.Sprintf("%s: %s leaves it none of the %d node(s) that its constraints on nodes allow: %s",
			binaryaffinity.Stage, quoted(value.String()), now.Nodes, now.Refused),
		todo: "it may pass when the placed Pods of its namespace are others: " + p.request.tryLater(),
	}
	if first := now.FirstOfGroup; len(first) > 0 {
		d.todo = firstOfGroup(first)
	}
	return p.deny(d)
}

func (r *Request) tryLater() string {
	if r.ready != nil {
		return "try again then; the Pod keeps the terms that it was created with"
	}
	return "try again then, or change the annotation"
}

// neighboursUnread answers when the state could not be read before a denial: nothing
// was proven, so it is none, and nothing is let in by it.
func (p *podReview) neighboursUnread(err error) Verdict {
	d := &denial{reason: NeighboursUnreadable, cause: CauseBinary, field: binaryField().String(),
		what: "whether a node satisfies what it requires of its neighbours"}
	todo := tryAgain
	if errors.Is(err, placement.ErrTooMuch) {
		todo = err.Error() + ": give it fewer terms, requirements and tolerations"
	}
	return p.deny(d.unread(err, todo, NeighboursForbidden))
}

// alsoWarn adds a warning, the first, within the bound of how many there may be.
func (v Verdict) alsoWarn(text string) Verdict {
	rest := v.Warnings[:min(len(v.Warnings), maxWarnings-1)]
	v.Repeated = max(0, v.Repeated-len(v.Warnings)+len(rest))
	v.Warnings = append([]string{clip(printable(text))}, rest...)
	return v
}

// Neighbours is what the placed Pods leave of the nodes to a Pod that requires tags.
type Neighbours struct {
	Broken       bool     `json:"broken"`                 // the requirement leaves none
	Nodes        int      `json:"nodes"`                  // that the Pod's constraints on nodes allow
	Refused      string   `json:"refused,omitempty"`      // why each will not do, for people
	FirstOfGroup []string `json:"firstOfGroup,omitempty"` // tags for which it waits for its own like
}

func neighboursIn(now *placement.Constraint) *Neighbours {
	n := &Neighbours{Broken: now.Broken(), Nodes: now.Before, FirstOfGroup: now.FirstOfGroup}
	if n.Broken {
		last := &placement.Preview{Stages: []placement.Stage{{Name: binaryaffinity.Stage, Dropped: now.Refused()}}}
		n.Refused = last.Aggregate()
	}
	return n
}

// remembered is the State of a review that is answered again.
type remembered struct{ *Neighbours }

var errNotRecorded = errors.New("not recorded, since it was not asked then")

// Read says that no snapshot is kept.
func (remembered) Read(func(*placement.Snapshot)) bool { return false }

// Live has none either.
func (remembered) Live(context.Context, string) (*placement.Snapshot, error) {
	return nil, errNotRecorded
}
