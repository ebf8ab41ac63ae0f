package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file collects the input of a scan in a compact form.

// Scanner holds the Pods and workloads of a cluster or snapshot. Scan evaluates them, and Foretell
// compares the scans before and after a change. It is not safe for concurrent use.
type Scanner struct {
	// Adopting treats namespaces as governed, so that their annotations and releases count.
	Adopting bool
	// RequireClassNodes reports NoNodeInClass for every Pod and workload whose class has no node.
	RequireClassNodes bool
	// NodePools, if set, returns the node pools that could add a node for a Pod.
	NodePools func(*corev1.Pod) []string
	// ExtraReleases are scanned too, if the State does not hold them.
	ExtraReleases []*lineage.Object
	// LoadPlacement, if set, is called once before the first Pod is placed. It adds to the State what a
	// preview needs and the Scanner lacks, and returns an error if it could not read all Pods and Namespaces.
	// Only a State with the Extent Everything can show that a Pod fits.
	LoadPlacement func(context.Context) error

	state     *state.State
	kinds     *Kinds
	subjects  []*subject
	workloads map[owners.Key]*Templates
	storage   []*Templates // workloads of which only the volumes are checked
	owners    *Owners
	needs     map[string]*corev1.PodSpec // by their encoding
	failures  map[Object]*corev1.Event   // the latest FailedCreate of each object, with the same keys as denials
	denials   map[Object]*corev1.Event   // the latest of each object, which has no APIVersion here
	last      Pod                        // the Pod added last; a field so that comparing Pods does not allocate
	kin       *feed.Kin                  // group of the last subject, if similar Pods may share its request

	placesPods      bool // the State lacks the added Pods, so the Scanner adds them to its placement snapshot
	placementLoaded bool
	placementErr    error // the result of LoadPlacement

	only   []string // the namespaces whose releases are reported; empty for all
	listed []string // the namespaces to scan; empty for all

	unread              []unreadInput
	partial, podsUnread bool // some Pods or workloads were not read; some Pods were not read
	maxBytes, usedBytes int  // memory limit (0 for none) and use, as estimated by estimateSize

	applied           []appliedObject
	rejected, caveats []string
	problems          []Problem // of the last call to Standings
}

// subject is a Pod or a Pod template.
type subject struct {
	object  Object
	request *review.Request // shared by adjacent Pods that differ only in identity, node and status
	node    string
	uid     types.UID // set for a Pod
	podDetails
	templates *Templates      // set for a Pod template
	failure   *review.Verdict // set if the Pod could not be decoded

	stored *subject // the Pod itself, if an applied template has replaced it
	absent bool     // it does not exist before the change
}

// unreadInput is something that could not be read. Its namespace is empty if it concerns all.
type unreadInput struct {
	namespace string
	err       error
}

// NewScanner returns an empty Scanner. The State must keep complete objects for namespaces, nodes and
// every kind that will be changed. The Scanner adds Pods and volumes to the State's placement snapshot.
func NewScanner(s *state.State, kinds *Kinds) *Scanner {
	return &Scanner{
		state: s, kinds: kinds, workloads: map[owners.Key]*Templates{}, denials: map[Object]*corev1.Event{},
		owners: &Owners{known: map[owners.Key]*lineage.Object{}}, needs: map[string]*corev1.PodSpec{}, failures: map[Object]*corev1.Event{},
	}
}

// State returns the State that the verdicts are based on.
func (sc *Scanner) State() *state.State { return sc.state }

// Owners returns the added workloads for Once, so that owner walks need not read them again.
func (sc *Scanner) Owners() *Owners { return sc.owners }

// Load adds the Pods and workloads of a namespace, or of all namespaces if it is empty. It takes the
// kinds that cache watches from there; cache may be nil. A kind that the caller may not list is
// recorded as unread. Load fails if that applies to Pods and to every built-in workload.
func (sc *Scanner) Load(ctx context.Context, objects Objects, cache *feed.ObjectCache, namespace string) error {
	sc.ListedIn(namespace)
	var forbidden []error
	for _, kind := range append([]schema.GroupKind{state.Pod}, sc.kinds.WorkloadKinds()...) {
		var err error
		switch cached, watched := cache.List(kind, namespace); {
		case watched:
			for i := 0; i < len(cached) && err == nil; i++ {
				err = sc.AddHeld(cached[i])
			}
		case kind == state.Pod:
			err = objects.Pods(ctx, namespace, sc.addPod)
		default:
			err = objects.List(ctx, kind, namespace, sc.Add)
		}
		if !apierrors.IsForbidden(err) && err != nil {
			return err
		}
		if err != nil {
			sc.noteUnreadObjects(kind, namespace, err)
			if kind == state.Pod || workload.Path(kind) != "" {
				forbidden = append(forbidden, err)
			}
		}
	}
	if len(forbidden) > len(workload.BuiltInKinds()) {
		return errors.Join(forbidden...)
	}
	return nil
}

// Add adds an unfinished Pod, or the Pod templates of a workload. It ignores other objects. Releases
// come from the State.
func (sc *Scanner) Add(d *manifest.Document) error {
	switch kind := d.Object.GroupKind; {
	case kind == state.Pod:
		pod, finished, err := ReadPod(d)
		if err != nil || finished {
			return err
		}
		return sc.addPod(pod)
	case workload.Path(kind) != "" || sc.kinds.Custom.Has(kind):
		t := sc.kinds.Templates(d)
		t.needs = sc.internNeeds(t.needs)
		return sc.addTemplates(t)
	}
	return nil
}

// AddHeld is like Add for an object from an ObjectCache that stores workloads as Templates.
func (sc *Scanner) AddHeld(held *feed.CachedObject) error {
	if templates, ok := held.Reduced.(*Templates); ok {
		sc.kin = nil
		return sc.addTemplates(templates)
	}
	whole, ok := held.Object.(*corev1.Pod)
	if !ok || finished(whole.Status.Phase) {
		return nil
	}
	if held.Kin != nil && held.Kin == sc.kin {
		sc.last.readIdentity(whole)
		sc.addSubject(&sc.last, sc.subjects[len(sc.subjects)-1])
		return nil
	}
	sc.kin = nil
	err := sc.addPod(podFromObject(whole))
	if err == nil && !sc.last.requiresNeighbours() {
		sc.kin = held.Kin
	}
	return err
}

// LacksPods reports whether some added workload is missing Pods or has gated ones. Only then does a
// controller's Event have an effect in AddDenial.
func (sc *Scanner) LacksPods() bool {
	return slices.ContainsFunc(sc.subjects, func(s *subject) bool {
		return s.templates != nil && s.templates.status.Missing > 0 || podrequest.IsGated(s.request)
	})
}

// AddDenial adds an Event in which the server reports that it denied a request, or a controller that it
// failed to create a Pod. It explains missing Pods whose template passes.
func (sc *Scanner) AddDenial(event *corev1.Event) {
	latest := sc.denials
	if event.Reason == "FailedCreate" {
		latest = sc.failures
	}
	key := Object{Kind: event.InvolvedObject.Kind, Namespace: event.Namespace, Name: event.InvolvedObject.Name}
	if known := latest[key]; !event.LastTimestamp.IsZero() && (known == nil || known.LastTimestamp.Before(&event.LastTimestamp)) {
		latest[key] = event
	}
}

func (sc *Scanner) addTemplates(t *Templates) error {
	owner := t.Owner.Object
	if known := sc.workloads[t.key()]; known != nil && owner.UID != "" && known.Owner.Object.UID == owner.UID {
		return nil // it was listed twice
	}
	sc.workloads[t.key()], sc.owners.known[t.key()] = t, owner
	if t.err != nil { // one bad object must not stop the evaluation of the others
		sc.noteUnreadObjects(owner.GroupKind, owner.Namespace, fmt.Errorf("cannot determine whether the Pods of %s would be denied: %w", owner, t.err))
		return nil
	}
	if t.storage != nil {
		sc.storage = append(sc.storage, t)
	}
	for _, request := range t.requests {
		sc.subjects = append(sc.subjects, templateSubject(t, request))
		if err := sc.reserveMemory(&request.Pod, &t.podDetails); err != nil {
			return err
		}
	}
	return sc.reserveMemory(&review.Pod{Metadata: review.Metadata{Labels: owner.Labels, Annotations: owner.Annotations, OwnerReferences: owner.Owners}}, &t.podDetails)
}

func templateSubject(t *Templates, request *review.Request) *subject {
	return &subject{object: ObjectOf(&t.Owner), request: request, templates: t, podDetails: t.podDetails}
}

// addPod adds a Pod. If it is equivalent to the previous one, as the Pods of one template are, the
// two share their memory and are evaluated once.
func (sc *Scanner) addPod(pod Pod) error {
	if err := sc.reserveMemory(&pod.Pod, &pod.podDetails); err != nil {
		return err
	}
	sc.last = pod
	if last := len(sc.subjects) - 1; last >= 0 && sc.last.isSiblingOf(sc.subjects[last]) {
		sc.addSubject(&sc.last, sc.subjects[last])
		return nil
	}
	like := &subject{podDetails: pod.podDetails}
	like.needs = sc.internNeeds(like.needs)
	var err error
	switch like.request, err = pod.request(); {
	case pod.unread != nil:
		like.failure = &review.Verdict{Kind: review.Unknown, Reason: Unread, Message: pod.unread.Error()}
	case err != nil:
		like.failure = &review.Verdict{Kind: review.Unknown, Reason: review.BinaryLost, Message: err.Error()}
	}
	sc.addSubject(&sc.last, like)
	return nil
}

// internNeeds returns an equal value that was seen before, or else needs. Resource lists are large, and
// a Deployment, its ReplicaSets and its Pods usually have the same.
func (sc *Scanner) internNeeds(needs *corev1.PodSpec) *corev1.PodSpec {
	if needs == nil {
		return nil
	}
	key, err := needs.Marshal()
	if err != nil {
		return needs
	}
	if sc.needs[string(key)] == nil {
		sc.needs[string(key)] = needs
	}
	return sc.needs[string(key)]
}

// addSubject adds a Pod that has the request and needs of like, and puts it on its node.
func (sc *Scanner) addSubject(pod *Pod, like *subject) {
	s := &subject{object: pod.object(), request: like.request, node: pod.Node, uid: pod.Metadata.UID, podDetails: pod.podDetails, failure: like.failure}
	s.needs = like.needs
	sc.subjects = append(sc.subjects, s)
	if sc.placesPods = sc.placesPods || sc.state.Options().Extent != state.Everything || sc.state.Held(state.Pod) == 0; !sc.placesPods {
		return
	}
	placed := s.existingPod()
	if pod.resizing != nil {
		placed.Status = *pod.resizing
	}
	if s.needs == nil {
		placed.Labels = labels.Merge(placed.Labels, labels.Set{placement.PartlyRead: ""})
	}
	if tolerations, _ := podmodel.Evidence(placed); tolerations != nil {
		_ = sc.state.Set(state.Pod, placed) // it shows which admission plugins run; a typed Pod is always valid
	}
	sc.state.Placement().SetPod(placed)
}

// existingPod returns the fields of a Pod that affect scheduling. It shares memory with the subject.
func (s *subject) existingPod() *corev1.Pod {
	s = cmp.Or(s.stored, s)
	pod := podrequest.Pod(s.request, s.needs)
	pod.Name, pod.UID, pod.Generation, pod.Spec.NodeName = s.object.Name, s.uid, s.generation, s.node
	if !s.ends.IsZero() {
		pod.DeletionTimestamp = &metav1.Time{Time: s.ends}
	}
	if s.autoscaled {
		pod.Annotations = labels.Merge(pod.Annotations, labels.Set{autoscalerAnnotation: ""})
	}
	return pod
}

// removePods takes the added Pods out of the State, so that it can serve another Scanner.
func (sc *Scanner) removePods() {
	for _, s := range sc.subjects {
		if s.node != "" {
			sc.state.Placement().RemovePod(types.NamespacedName{Namespace: s.object.Namespace, Name: s.object.Name})
		}
	}
}

// isSiblingOf reports whether the Pod differs from another only in identity, node and status.
// Identity matters for required binary affinity.
func (p *Pod) isSiblingOf(other *subject) bool {
	own, theirs := &p.Metadata, &other.request.Pod.Metadata
	return other.templates == nil && other.failure == nil && p.unread == nil && own.GenerateName == theirs.GenerateName && p.Namespace == other.object.Namespace &&
		maps.Equal(own.Labels, theirs.Labels) && maps.Equal(own.Annotations, theirs.Annotations) && !p.requiresNeighbours() &&
		reflect.DeepEqual(&own.OwnerReferences, &theirs.OwnerReferences) && reflect.DeepEqual(&p.Spec, &other.request.Pod.Spec) && reflect.DeepEqual(p.needs, other.needs)
}

var errMemoryLimit = errors.New("the Pods exceed the server's memory limit for one audit or preview")

// reserveMemory counts a Pod against the memory limit.
func (sc *Scanner) reserveMemory(pod *review.Pod, details *podDetails) error {
	if sc.maxBytes == 0 {
		return nil
	}
	if sc.usedBytes += estimateSize(pod, details); sc.usedBytes > sc.maxBytes {
		return errMemoryLimit
	}
	return nil
}

// ListedIn limits the scan to the Pods and workloads of a namespace, and of those from earlier
// calls. It ignores "".
func (sc *Scanner) ListedIn(namespace string) {
	if namespace != "" && !slices.Contains(sc.listed, namespace) {
		sc.listed = append(sc.listed, namespace)
	}
}

func (sc *Scanner) isListed(namespace string) bool {
	return len(sc.listed) == 0 || slices.Contains(sc.listed, namespace)
}

// Only limits the scan to the releases of a namespace. Unless ListedIn was called, it also limits it
// to the objects in that namespace and in the target namespaces of those releases. It ignores "".
func (sc *Scanner) Only(namespace string) {
	if namespace == "" {
		sc.only = nil
		return
	}
	sc.only = []string{namespace}
	if len(sc.listed) > 0 {
		return
	}
	sc.ListedIn(namespace)
	for _, release := range sc.Releases() {
		sc.ListedIn(release.Release.TargetNamespace)
	}
}

// Releases returns the releases to evaluate, sorted by namespace and name.
func (sc *Scanner) Releases() []*lineage.Object {
	if len(sc.only) == 0 {
		return sc.state.Releases().All()
	}
	return sc.state.Releases().Releases(sc.only)
}

// Note records something that could not be read, which makes the report incomplete.
func (sc *Scanner) Note(unread string) { sc.noteUnread("", errors.New(unread)) }

// Unread records each of the kinds that could not be read in the namespace. "" means all namespaces.
func (sc *Scanner) Unread(namespace string, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := sc.state.Unread(namespace, kind); missing != nil {
			sc.noteUnread(namespace, missing)
		}
	}
}

// NoteTaken adds a note for each release in an ungoverned namespace that may name its class through
// valuesFrom. Those references are resolved only once the namespace is governed.
func (sc *Scanner) NoteTaken(namespace string) {
	if known, _ := sc.state.Policy().Namespace(namespace); known.Mode != "" {
		return
	}
	for _, release := range sc.state.Releases().Releases([]string{namespace}) {
		if len(release.Release.TakesFrom) > 0 && policy.OfRelease(release).Class == "" {
			sc.Note(fmt.Sprintf("%s may name a class through valuesFrom, which was not read", release))
		}
	}
}

func (sc *Scanner) noteUnread(namespace string, err error) {
	if !slices.ContainsFunc(sc.unread, func(u unreadInput) bool { return u.err.Error() == err.Error() }) {
		sc.unread = append(sc.unread, unreadInput{namespace, err})
	}
}

// noteUnreadObjects records Pods or workloads that could not be read. A release may then have Pods
// that were not seen.
func (sc *Scanner) noteUnreadObjects(kind schema.GroupKind, namespace string, err error) {
	sc.partial, sc.podsUnread = true, sc.podsUnread || kind == state.Pod
	sc.noteUnread(namespace, err)
}

// PodsUnread reports whether some Pods could not be read.
func (sc *Scanner) PodsUnread() bool { return sc.podsUnread || sc.state.Unread("", state.Pod) != nil }

// Notes describes what could not be read.
func (sc *Scanner) Notes() (notes []string) {
	for _, u := range sc.unread {
		notes = append(notes, u.err.Error())
	}
	return notes
}

// WorkloadKinds returns the kinds that create Pods. ReplicaSets and Jobs come last, after the kinds
// that usually control them.
func (k *Kinds) WorkloadKinds() []schema.GroupKind {
	last := []schema.GroupKind{replicaSetKind, jobKind}
	first := slices.DeleteFunc(workload.BuiltInKinds(), func(kind schema.GroupKind) bool { return slices.Contains(last, kind) })
	return slices.Concat(first, k.Custom.Kinds(), last)
}
