package audit

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// subject is a Pod, Pod template or release that an Impact evaluates.
type subject struct {
	object  Object
	request *review.Request
	node    string
	uid     types.UID // set for a Pod
	release *lineage.Object
	podDetails
	templates *Templates // set for a Pod template

	absent bool            // it does not exist before the change
	next   *review.Request // replaces request after the change, if set
}

// Add adds an unfinished Pod, or the Pod templates of a workload, to the objects to evaluate.
// Releases need not be added; they come from the State.
func (i *Impact) Add(d *manifest.Document) error {
	if d.Object.GroupKind != state.Pod {
		i.addTemplates(i.kinds.Templates(d))
		return nil
	}
	pod, finished, err := ReadPod(d)
	if err != nil || finished {
		return err
	}
	return i.addPod(pod)
}

// AddHeld is like Add for an object from an ObjectCache that stores workloads as Templates.
func (i *Impact) AddHeld(held *feed.CachedObject) error {
	if templates, ok := held.Reduced.(*Templates); ok {
		i.kin = nil
		i.addTemplates(templates)
	}
	pod, ok := held.Object.(*corev1.Pod)
	if !ok || finished(pod.Status.Phase) {
		return nil
	}
	if held.Kin == i.kin {
		sibling := *i.subjects[len(i.subjects)-1]
		sibling.object.Name, sibling.node, sibling.uid = pod.Name, pod.Spec.NodeName, pod.UID
		sibling.readStatus(&pod.Status)
		i.subjects = append(i.subjects, &sibling)
		return nil
	}
	i.kin = nil // only adjacent subjects may share a request, because the Evaluator writes to it
	err := i.addPod(podFromObject(pod))
	if err == nil && i.last.isInterchangeable() && len(binaryaffinity.TagsOf(pod.Labels)) == 0 { // each tagged Pod must be recorded
		i.kin = held.Kin
	}
	return err
}

func (i *Impact) addTemplates(t *Templates) {
	requests, err := t.Requests()
	for _, request := range requests {
		i.subjects = append(i.subjects, templateSubject(t, request))
	}
	if t.storage != nil {
		i.controlled = append(i.controlled, t)
	}
	if err != nil { // one bad object must not stop the evaluation of the others
		i.NoteUnreadObjects(t.Owner.Object.GroupKind, fmt.Sprintf("%s: %v", t.Owner.Object, err))
	}
}

func templateSubject(t *Templates, request *review.Request) *subject {
	return &subject{object: ObjectOf(&t.Owner), request: request, templates: t, podDetails: podDetails{claims: t.claims}}
}

// addPod adds a Pod. If it is equivalent to the previous Pod, as the Pods of one template are, the
// two share a request and are evaluated once.
func (i *Impact) addPod(pod Pod) (err error) {
	if pod.unread != nil {
		i.NoteUnreadObjects(state.Pod, pod.unread.Error())
		return nil
	}
	if err := recordTaggedPod(i.state, &pod); err != nil {
		return err
	}
	s := &subject{object: pod.object(), node: pod.Node, uid: pod.Metadata.UID, podDetails: pod.podDetails}
	i.last = pod
	if last := len(i.subjects) - 1; last >= 0 && i.last.canShareRequest(i.subjects[last].request) {
		s.request = i.subjects[last].request
	} else {
		s.request, err = pod.request()
	}
	i.subjects = append(i.subjects, s)
	return err
}

// isInterchangeable reports whether the Pod's verdict is independent of its identity. Messages name
// such a Pod by its generateName, and identity otherwise matters only for binary affinity.
func (p *Pod) isInterchangeable() bool {
	return p.Metadata.GenerateName != "" && !p.requiresNeighbours()
}

// canShareRequest reports whether the Pod would get the same verdict and message as the other
// request.
func (p *Pod) canShareRequest(other *review.Request) bool {
	own, theirs := &p.Metadata, &other.Pod.Metadata
	return other.Template == nil && own.GenerateName == theirs.GenerateName && p.Namespace == other.Namespace &&
		maps.Equal(own.Labels, theirs.Labels) && maps.Equal(own.Annotations, theirs.Annotations) && p.isInterchangeable() &&
		reflect.DeepEqual(&own.OwnerReferences, &theirs.OwnerReferences) && reflect.DeepEqual(&p.Spec, &other.Pod.Spec)
}

// forEachGroup calls visit, in parallel, for each range [from, to) of subjects that share a request.
func (i *Impact) forEachGroup(ctx context.Context, visit func(from, to int)) {
	var starts []int
	for at, s := range i.subjects {
		if at == 0 || s.request == nil || s.request != i.subjects[at-1].request {
			starts = append(starts, at)
		}
	}
	starts = append(starts, len(i.subjects))
	workqueue.ParallelizeUntil(ctx, workers, len(starts)-1, func(n int) { visit(starts[n], starts[n+1]) })
}

// Only restricts the Impact to the releases in a namespace, and to the objects in that namespace or
// in the target namespaces of those releases. "" means no restriction.
func (i *Impact) Only(namespace string) {
	if i.only = namespace; namespace == "" {
		return
	}
	wanted := map[string]bool{namespace: true}
	for _, release := range i.Releases() {
		wanted[release.Release.TargetNamespace] = true
	}
	i.subjects = slices.DeleteFunc(i.subjects, func(s *subject) bool { return !wanted[s.object.Namespace] })
	i.controlled = slices.DeleteFunc(i.controlled, func(t *Templates) bool { return !wanted[t.Owner.Object.Namespace] })
}

// Releases returns the releases to evaluate, sorted by namespace and name.
func (i *Impact) Releases() []*lineage.Object { return releasesIn(i.state, i.only) }

// releasesIn returns the releases in a namespace, or in all namespaces if it is empty.
func releasesIn(s *state.State, namespace string) []*lineage.Object {
	if namespace == "" {
		return s.Releases().All()
	}
	return s.Releases().Releases([]string{namespace})
}
