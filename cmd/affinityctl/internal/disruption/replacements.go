package disruption

import (
	"context"
	"errors"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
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
	kinds   inventory.Kinds
	model   *source.PodModel
	owners  *Owners
	evicted []*corev1.Pod
	// These lists are built on first use, and serve all placeholders.
	nodes      func() []*corev1.Node
	namespaces func() []*otherNamespace

	absent sets.Set[string] // controllers that were not found
	errors sets.Set[string] // why some replacements could not be predicted
	// These hold the notes on what admission did. A note is uncertain if some input of its replacement was not read.
	uncertainNotes, certainNotes []string
	remarks                      []string               // for the Summary, besides those on admission
	admitted                     []*placement.Request   // the replacements that have passed through admission
	deniedPlaceholders           map[string]output.Note // by the denial
	scopeUnread                  bool                   // the Namespaces or the settings of the server were not read
}

// NewPredictor predicts the replacements of the Pods on the given nodes, and sets the nodes'
// Replacements. snapshot is the result of src.CollectOwners, and replicas has observed all Pods.
func NewPredictor(ctx context.Context, src *source.Source, read *state.State, snapshot *source.SnapshotOwners, replicas *Replicas, nodes ...*surge.Candidate) (*Predictor, error) {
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
		kinds:        inventory.KnownKinds(),
		model:        src.NewPodModel(ctx, read, snapshot),
		owners:       owners,
		evicted:      evicted,
		absent:       sets.New[string](),
		scopeUnread:  src.Settings == nil || read.Count(state.Namespace) == 0,
		errors:       sets.New[string](),

		deniedPlaceholders: map[string]output.Note{},

		nodes:      sync.OnceValue(func() []*corev1.Node { return state.Objects[*corev1.Node](read, state.Node) }),
		namespaces: sync.OnceValue(func() []*otherNamespace { return listNamespaces(read, evicted) }),
	}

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
	p.notePlatforms(nodes)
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

	// Recreated copies the request without its UID and node, as for a new Pod. A template may set the node, though.
	request = request.Recreated()
	request.NodeName = pod.Spec.NodeName
	if selector, isKnown := p.owners.spreadSelectorOf(evicted); isKnown {
		request.Controlled = selector
	}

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

	p.admitted = append(p.admitted, request)
	if len(admission.Unread) > 0 {
		p.uncertainNotes = append(p.uncertainNotes, admission.Notes...)
	} else {
		p.certainNotes = append(p.certainNotes, admission.Notes...)
	}
	return request, nil
}

// newPod returns the Pod that the controller of an evicted Pod sends to the API server. If that is not certain,
// unread names what is missing. Missing and unreadable controllers are recorded in p, for Notes.
func (p *Predictor) newPod(evicted *corev1.Pod) (pod *corev1.Pod, unread string) {
	var controller *manifest.Document // without one, the replacement is made from the evicted Pod
	var err error
	key, hasTemplate := ControllerKey(evicted)
	if hasTemplate {
		controller, err = p.owners.findController(key, evicted)
	}

	pod, certain := p.kinds.Replacement(evicted, controller, p.state)
	if errors.Is(err, ErrOwnerAbsent) {
		p.absent.Insert(key.String())
	} else if err != nil {
		p.errors.Insert(err.Error())
		return pod, "the template of " + key.String()
	}

	_, governed := p.state.Policy().Namespace(evicted.Namespace)
	if !governed && p.scopeUnread && evicted.Annotations[affinityclass.InjectedAnnotation] != "" {
		return pod, "the settings that decide whether the Pod is injected again"
	}
	if !certain {
		return pod, "the template of " + key.String() + " (it or the Pod was modified after the Pod's creation)"
	}
	return pod, ""
}

// Notes describes the missing input and the assumptions behind the predictions so far.
func (p *Predictor) Notes() []string {
	// The notes about uncertain replacements come first, so that truncation keeps them.
	uncertain := sets.New(p.uncertainNotes...)
	certain := sets.New(p.certainNotes...).Difference(uncertain)
	return p.notesAfter(append(sets.List(uncertain), sets.List(certain)...))
}

// Remarks is like Notes, but has only the notes that a user can act on.
func (p *Predictor) Remarks() []string {
	return p.notesAfter(sets.List(sets.New(p.remarks...).Insert(p.model.Remarks(p.admitted...)...)))
}

// notesAfter truncates the notes about admission, and adds those about the input.
func (p *Predictor) notesAfter(notes []string) []string {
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
