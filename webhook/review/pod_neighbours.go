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
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file checks a Pod's binary affinity tags, which attract or repel other Pods, against the
// Pods that already run.

// State provides the nodes and the Pods that run on them, for binary affinity and previews.
type State interface {
	// Read calls f with the cached snapshot. It returns false without calling f until the cache has
	// synced.
	Read(f func(*placement.Snapshot)) bool
	// Live returns the nodes and the namespace's scheduled Pods that have tags, read after the call
	// began.
	Live(ctx context.Context, namespace string) (*placement.Snapshot, error)
}

// Aged is a State that may lag behind the cluster.
type Aged interface {
	// Age returns the time since the last watch event.
	Age() time.Duration
}

// Following is a State that can wait for its cache to catch up, which is faster than a list in a
// large cluster.
type Following interface {
	// ReadSince calls f with a snapshot that includes every write made before the call. It returns
	// false if that could not be confirmed in time; the caller must then discard what f saw.
	ReadSince(ctx context.Context, namespace string, f func(*placement.Snapshot)) bool
}

// Shared is a State that queues readers fairly by tenant.
type Shared interface {
	// ReadFor is like Read, but waits in the namespace's queue. It also returns false if done is
	// closed first.
	ReadFor(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool
}

func (r *Reviewer) readState(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool {
	if shared, ok := r.options.State.(Shared); ok {
		return shared.ReadFor(done, namespace, f)
	}
	return r.options.State.Read(f)
}

// checkNeighbours denies an admitted Pod if its required binary affinity leaves it no node, after a
// live read confirms that. A lack of resources is never a reason to deny. Nothing is read for a Pod
// without such a requirement.
func (r *Reviewer) checkNeighbours(ctx context.Context, p *podReview, v Verdict) Verdict {
	if !r.usesState() || !v.Admits() {
		return v
	}
	value := p.requiredValue()
	if value.Empty() {
		return v
	}
	denied, ok := r.checkRequirement(ctx, p, value)
	denied.Facts.Action = string(cmp.Or(r.options.UnsatisfiableRequire, v1alpha1.Deny)) // no class or mode relaxes this check
	switch {
	case ok:
		return v
	case r.options.UnsatisfiableRequire == v1alpha1.Warn, p.request.gated():
		v.Facts.Tolerated, v.Facts.Err = denied.Reason, cmp.Or(v.Facts.Err, denied.Facts.Err)
		return v.prependWarning(denied.Message)
	}
	denied.Warnings = v.Warnings
	return denied
}

// firstPodWarning warns about a template whose first Pod can never be scheduled: it requires a tag
// that only its own Pods have. It uses cached data only.
func (r *Reviewer) firstPodWarning(ctx context.Context, p *podReview) string {
	value := p.requiredValue()
	if !r.usesState() || len(value.RequireWith) == 0 {
		return ""
	}
	asked, err := placement.FromPodBounded(p.request.placementPod(value))
	if err != nil {
		return ""
	}
	var first []string
	r.readState(ctx.Done(), p.request.Namespace, func(s *placement.Snapshot) { first = s.Constrain(asked).FirstOfGroup })
	if len(first) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %s; %s", p.title(), firstOfGroupProblem(first), firstOfGroupAdvice)
}

// firstOfGroupAdvice explains how to start a group of Pods that require each other.
const firstOfGroupAdvice = "start the group with a Pod that has the tag but does not require it, or use " + string(binaryaffinity.PreferWith)

func firstOfGroupProblem(tags []string) string {
	return fmt.Sprintf("it requires its own tag %s, which no scheduled Pod in the namespace has", quoted(strings.Join(tags, ", ")))
}

// checkRequirement returns true if the Pod's requirement leaves it a node, and the denial otherwise.
// It reads live if the cache is not ready or would deny. It always reads live for a Pod with
// spec.nodeName, because no scheduler checks that Pod later.
func (r *Reviewer) checkRequirement(ctx context.Context, p *podReview, value binaryaffinity.Value) (Verdict, bool) {
	now, err := r.findNeighbours(ctx, p, value)
	switch {
	case err != nil:
		return p.neighboursUnread(err), false
	case !now.Broken:
		return Verdict{}, true
	}
	return p.requireUnsatisfied(now, value), false
}

func (r *Reviewer) findNeighbours(ctx context.Context, p *podReview, value binaryaffinity.Value) (*Neighbours, error) {
	if then, again := r.options.State.(recordedState); again && then.Neighbours != nil {
		return then.Neighbours, nil
	}
	asked, err := placement.FromPodBounded(p.request.placementPod(value))
	if err != nil {
		return nil, err
	}
	var now *placement.Constraint
	known := r.readState(ctx.Done(), p.request.Namespace, func(s *placement.Snapshot) { now = s.Constrain(asked) })
	if !known || now.Broken() || p.request.Pod.Spec.NodeName != "" {
		if now, err = r.constrainLive(ctx, p.request.Namespace, asked); err != nil {
			return nil, err
		}
	}
	if now.Cut {
		return nil, placement.ErrTooMuch
	}
	found := neighboursIn(now)
	if rec, on := ctx.Value(recordingKey{}).(*Recording); on {
		rec.Neighbours = found
	}
	return found, nil
}

// constrainLive evaluates the requirement on data that is no older than the call.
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

// requiredValue returns the required part of the Pod's binary-affinity value. For an existing Pod it
// uses the terms from its creation, because the annotation may have changed since.
func (p *podReview) requiredValue() binaryaffinity.Value {
	annotations := p.request.Pod.Metadata.Annotations
	if p.request.ready == nil {
		parsed, _ := binaryaffinity.Of(annotations, binaryField())
		return binaryaffinity.Value{RequireWith: parsed.Value.RequireWith, RequireWithout: parsed.Value.RequireWithout}
	}
	// The translation record distinguishes our terms from the Pod's own. Changing the record only
	// skips this check: kube-scheduler still enforces the terms.
	given, _ := binaryaffinity.Parse(annotations[binaryaffinity.TranslatedAnnotation], nil)
	return binaryaffinity.Bound(given.Value, p.request.Pod.Spec.Affinity.ToPods())
}

// placementPod returns a Pod with only the fields that select nodes, and the given binary-affinity
// value.
func (r *Request) placementPod(value binaryaffinity.Value) *corev1.Pod {
	meta, spec := &r.Pod.Metadata, &r.Pod.Spec
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: r.Namespace, Name: meta.Name, GenerateName: meta.GenerateName, UID: meta.UID,
		Labels: meta.Labels, Annotations: map[string]string{binaryaffinity.Annotation: value.String()},
	}}
	pod.Spec.NodeName, pod.Spec.NodeSelector, pod.Spec.Tolerations = spec.NodeName, spec.NodeSelector, spec.Tolerations
	if spec.NodeName != "" { // such a Pod bypasses cordons and taints
		pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	if a := spec.Affinity; a != nil && a.NodeAffinity != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: a.NodeAffinity.Required,
		}}
	}
	return pod
}

// requireUnsatisfied is the denial for a requirement that leaves no node. It gives counts and
// reasons, but no node names.
func (p *podReview) requireUnsatisfied(now *Neighbours, value binaryaffinity.Value) Verdict {
	d := &denial{
		kind: Denied, reason: RequireUnsatisfied, code: http.StatusConflict,
		cause: CauseBinary, field: binaryField().String(),
		problem: fmt.Sprintf("%s: %s rules out all %d node(s) that match its node constraints: %s",
			binaryaffinity.Stage, quoted(value.String()), now.Nodes, now.Refused),
		fixes: []Fix{{Kind: fix.Retry, Actor: fix.User, Text: "try again when the namespace's scheduled Pods have changed"}},
	}
	if first := now.FirstOfGroup; len(first) > 0 {
		d.problem, d.fixes = firstOfGroupProblem(first), byUser(firstOfGroupAdvice)
	}
	return p.deny(d)
}

// neighboursUnread is the verdict when nodes or Pods could not be read to confirm a denial.
func (p *podReview) neighboursUnread(err error) Verdict {
	d := &denial{reason: NeighboursUnreadable, cause: CauseBinary, field: binaryField().String(),
		problem: "the nodes and Pods needed to check its binary affinity"}
	todo := retry()
	if errors.Is(err, placement.ErrTooMuch) {
		todo = byUser("give it fewer terms, requirements and tolerations: " + err.Error())
	}
	return p.deny(d.unread(err, todo, NeighboursForbidden))
}

// prependWarning adds a warning in front, and drops the last one if there are too many.
func (v Verdict) prependWarning(text string) Verdict {
	rest := v.Warnings[:min(len(v.Warnings), maxWarnings-1)]
	v.Repeated = max(0, v.Repeated-len(v.Warnings)+len(rest))
	v.Warnings = append([]string{clip(printable(text))}, rest...)
	return v
}

// Neighbours is the result of checking a Pod's required tags against the scheduled Pods.
type Neighbours struct {
	Broken       bool     `json:"broken"`                 // no node satisfies the requirement
	Nodes        int      `json:"nodes"`                  // nodes that match the Pod's node constraints
	Refused      string   `json:"refused,omitempty"`      // why those nodes were rejected
	FirstOfGroup []string `json:"firstOfGroup,omitempty"` // required tags that only the Pod itself has
}

func neighboursIn(now *placement.Constraint) *Neighbours {
	n := &Neighbours{Broken: now.Broken(), Nodes: now.Before, FirstOfGroup: now.FirstOfGroup}
	if n.Broken {
		last := &placement.Preview{Stages: []placement.Stage{{Name: binaryaffinity.Stage, Dropped: now.Refused()}}}
		n.Refused = last.Aggregate()
	}
	return n
}

// recordedState is the State of a replayed review.
type recordedState struct{ *Neighbours }

var errNotRecorded = errors.New("not in the recording, because the original review did not read it")

// Read returns false, because a recording has no snapshot.
func (recordedState) Read(func(*placement.Snapshot)) bool { return false }

// Live fails for the same reason.
func (recordedState) Live(context.Context, string) (*placement.Snapshot, error) {
	return nil, errNotRecorded
}
