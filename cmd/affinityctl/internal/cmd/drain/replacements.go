package drain

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/nextpod"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Predictor predicts the Pods that are created because of a drain: the replacements of the evicted
// Pods, and the placeholders, which reserve capacity for them. NewPredictor builds each replacement in three
// steps: newPod makes the Pod that the controller would send, replace passes it through admission, and
// NewPredictor adds what may make the result wrong, such as a VerticalPodAutoscaler.
type Predictor struct {
	// Replacements has the replacement of each evicted Pod. A nil entry means that no Pod replaces it. A Pod
	// without a controller has no entry, and is placed as it runs now.
	Replacements surge.Replacements
	// Unreplaced lists the evicted Pods that need no place, in the order of the nodes.
	Unreplaced []Unreplaced

	state   *state.State
	kinds   *audit.Kinds
	model   *source.PodModel
	owners  *disruption.Owners
	evicted []*corev1.Pod
	absent  sets.Set[string] // controllers that were not found
	errors  sets.Set[string] // why some replacements could not be predicted
	// These hold the notes on what admission did. A note is uncertain if some input of its replacement was not read.
	uncertainNotes, certainNotes []string
}

// NewPredictor predicts the replacements of the Pods on the given nodes, and sets the nodes'
// Replacements. snapshot is the result of src.CollectOwners, and replicas has observed all Pods.
func NewPredictor(ctx context.Context, src *source.Source, read *state.State, snapshot *source.SnapshotOwners, replicas *disruption.Replicas, nodes ...*surge.Candidate) (*Predictor, error) {
	var evicted []*corev1.Pod
	for _, node := range nodes {
		evicted = append(evicted, node.Reschedulable()...)
	}
	owners, err := readOwners(ctx, src, snapshot, evicted)
	if err != nil {
		return nil, err
	}

	p := &Predictor{
		Replacements: surge.Replacements{},
		state:        read,
		kinds:        audit.KnownKinds(),
		model:        src.NewPodModel(ctx, read),
		owners:       owners,
		evicted:      evicted,
		absent:       sets.New[string](),
		errors:       sets.New[string](),
	}
	p.model.Owners = snapshot

	autoscalers := readAutoscalers(ctx, src, snapshot)
	outcomes := owners.Predict(evicted, replicas)
	for _, pod := range evicted {
		isReplaced := outcomes[pod].Unreplaced == "" // otherwise the field says why it is not
		if !isReplaced {
			p.Replacements[client.ObjectKeyFromObject(pod)] = nil
			continue
		}
		if outcomes[pod].Unmanaged {
			continue // without an entry, the Pod is placed as it runs now
		}

		request, err := p.replace(pod)
		if err != nil {
			return nil, err
		}

		// Each doubt is a reason why the prediction may be wrong, or "". Clip keeps append from writing to a shared array.
		for _, doubt := range []string{outcomes[pod].Doubt, autoscalers.doubtAbout(pod, request.Pod)} {
			if doubt != "" {
				request.Unmodelled = append(slices.Clip(request.Unmodelled), doubt)
			}
		}
		p.Replacements[client.ObjectKeyFromObject(pod)] = request
	}

	for _, node := range nodes {
		node.Replacements = p.Replacements
		for _, pod := range node.Unreplaced() {
			p.Unreplaced = append(p.Unreplaced, newUnreplaced(pod, outcomes[pod]))
		}
	}
	return p, ctx.Err()
}

// replace returns the replacement of an evicted Pod, as admission will store it. It records errors and the
// notes of admission in p, for Notes.
func (p *Predictor) replace(evicted *corev1.Pod) (*placement.Request, error) {
	pod, unread := p.newPod(evicted)
	request, err := p.model.Request(pod)
	if err != nil {
		// One tenant's invalid template must not fail the whole report, so fall back to the running Pod.
		p.errors.Insert(err.Error())
		unread = "the replacement of the Pod" // this includes any template that newPod could not read
		pod.Spec.NodeName = ""                // the template is not used, so neither is a node that it sets
		request, err = placement.FromPod(evicted)
		if err != nil {
			return nil, err
		}
	}

	// Anew copies the request without its UID and node, as for a new Pod. A template may set the node, though.
	request = request.Anew()
	request.NodeName = pod.Spec.NodeName

	// admission.Unread lists what admission needed and could not read, and any entry makes the result uncertain.
	// Drop the entry for PriorityClasses if the replacement has the same class as the evicted Pod, because
	// the priority then affects only the order of the Pods.
	admission := &request.Admission
	admission.Unread = slices.Clone(admission.Unread)
	priorityEntry, priorityUnread := admission.UnreadKinds[state.PriorityClass.Kind]
	if priorityUnread && pod.Spec.PriorityClassName == evicted.Spec.PriorityClassName {
		admission.Unread = slices.DeleteFunc(admission.Unread, func(entry string) bool { return entry == priorityEntry })
	}
	if unread != "" {
		admission.Unread = append(admission.Unread, unread)
	}

	if len(admission.Unread) > 0 {
		p.uncertainNotes = append(p.uncertainNotes, admission.Notes...)
	} else {
		p.certainNotes = append(p.certainNotes, admission.Notes...)
	}
	return request, nil
}

// newPod returns the Pod that the controller of an evicted Pod sends to the API server. The evicted Pod must
// have a controller. Missing and unreadable controllers are recorded in p, for Notes.
//
// The Pod is normally built from the controller's template. It is a copy of the evicted Pod if:
//   - the controller is missing or unreadable, or its kind has no known template
//   - a StatefulSet's partition keeps the Pod at an older revision
//
// If that copy may differ from the real replacement, unread names the template that was not read.
func (p *Predictor) newPod(evicted *corev1.Pod) (pod *corev1.Pod, unread string) {
	original := unscheduledCopy(evicted)
	if _, governed := p.state.Policy().Namespace(evicted.Namespace); governed {
		// In a governed namespace, admission injects the current classes again, so remove the old injection.
		// Elsewhere nothing is known to add those constraints back, so the copy keeps them.
		original = nextpod.WithoutInjection(original)
	}

	ref := metav1.GetControllerOfNoCopy(evicted)
	name := fmt.Sprintf("%s %s/%s", ref.Kind, evicted.Namespace, ref.Name)
	if key, hasTemplate := disruption.ControllerKey(evicted); hasTemplate {
		workload, err := p.owners.Get(key, evicted)
		switch {
		case errors.Is(err, disruption.ErrOwnerAbsent):
			p.absent.Insert(name)
		case err != nil:
			p.errors.Insert(err.Error())
			return original, "the template of " + name
		case !p.kinds.Templates(workload.Document).KeepsRevision(evicted.Name):
			return p.fromTemplate(workload, evicted, original), ""
		}
	}

	// The copy stands in for the template, which is exact only if the Pod is still as it was created.
	if wasModified(evicted) {
		return original, "the template of " + name + " (the Pod was modified after its creation)"
	}
	return original, ""
}

// wasModified reports whether a Pod's spec has changed since its creation, for example by a resize.
func wasModified(pod *corev1.Pod) bool {
	unmodifiedGeneration := int64(1)
	if pod.DeletionTimestamp != nil {
		unmodifiedGeneration++ // the start of deletion also increases the generation
	}
	return pod.Generation > unmodifiedGeneration
}

// fromTemplate returns the workload's next Pod, with what other admission plugins added to the
// evicted one. original is the evicted Pod without the injected classes.
func (p *Predictor) fromTemplate(workload *disruption.Owner, evicted, original *corev1.Pod) *corev1.Pod {
	template := workload.Template.DeepCopy()
	pod := &corev1.Pod{Spec: template.Spec, ObjectMeta: metav1.ObjectMeta{Namespace: evicted.Namespace, Labels: template.Labels, Annotations: template.Annotations}}
	state.ClampQuantities(pod)

	ref := metav1.GetControllerOfNoCopy(evicted)
	current := nextpod.Template{Kind: ref.Kind, Revision: workload.Status.UpdateRevision}
	nextpod.Build(pod, nextpod.Spec{
		Name:       evicted.Name,
		Controller: &podmodel.Controller{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, Revision: current.Revision, ClaimTemplates: workload.ClaimTemplates},
		Sample:     nextpod.Sample{Pod: original, SameTemplate: current.OriginOf(evicted.Labels) != nextpod.Older},
	}, p.state)
	pod.OwnerReferences = evicted.OwnerReferences
	return pod
}

// Notes describes the missing input and the assumptions behind the predictions so far.
func (p *Predictor) Notes() []string {
	// The notes about uncertain replacements come first, so that truncation keeps them.
	uncertain := sets.New(p.uncertainNotes...)
	certain := sets.New(p.certainNotes...).Difference(uncertain)
	notes := append(sets.List(uncertain), sets.List(certain)...)
	if more := len(notes) - output.MaxListed; more > 0 {
		notes = append(notes[:output.MaxListed], "and "+output.Plural(more, "more note")+" about the admission of the replacements")
	}

	notes = append(notes, p.model.Notes()...)
	if len(p.absent) > 0 {
		notes = append(notes, "these controllers were not found, so their Pods are assumed to be recreated as they run now: "+output.JoinShort(sets.List(p.absent)))
	}
	if len(p.errors) > 0 {
		const maxListedErrors = 2
		notes = append(notes, "some replacements could not be predicted: "+output.Some(sets.List(p.errors), maxListedErrors))
	}
	return notes
}

// unscheduledCopy returns a copy of a running Pod without its node and status. The copy keeps the
// UID, which tells package podmodel that it has already passed admission.
func unscheduledCopy(running *corev1.Pod) *corev1.Pod {
	running = running.DeepCopy()
	pod := &corev1.Pod{Spec: running.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: running.Namespace, Name: running.Name, UID: running.UID, Generation: running.Generation,
		Labels: running.Labels, Annotations: running.Annotations, OwnerReferences: running.OwnerReferences,
	}}
	pod.Spec.NodeName = ""
	pod.Spec.EphemeralContainers = nil
	return pod
}
