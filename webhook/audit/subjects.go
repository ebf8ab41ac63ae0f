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

// subject is a Pod, a Pod template or a release.
type subject struct {
	object  Object
	request *review.Request
	node    string
	uid     types.UID // of a Pod
	release *lineage.Object
}

// Templates are what is judged of an object that is no Pod, and what a walk reads of it: for who
// keeps it for many questions.
type Templates struct {
	Owner    manifest.Document // without its text
	requests []*review.Request
	err      error
}

// Templates reduces a document. What another known kind made is judged there.
func (k *Kinds) Templates(d *manifest.Document) *Templates {
	t := &Templates{Owner: *d}
	if !k.made(d.Object) {
		t.requests, t.err = k.Requests(d)
	}
	t.Owner.JSON, t.Owner.Object.Annotations = nil, review.RelevantAnnotations(d.Object.Annotations)
	return t
}

// Add takes up a Pod that has not finished, or whatever has Pod templates. The releases are the
// State's.
func (i *Impact) Add(d *manifest.Document) error {
	if d.Object.GroupKind != state.Pod {
		i.addTemplates(i.kinds.Templates(d))
		return nil
	}
	pod, finished, err := readPod(d.JSON)
	if err != nil || finished {
		return err
	}
	pod.Namespace = d.Object.Namespace
	return i.addPod(pod)
}

// AddHeld is Add of an object of a Mirror that reduces to Templates.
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
		i.subjects = append(i.subjects, &sibling)
		return nil
	}
	i.kin = nil // those who share a request stand together: an Evaluator writes to it
	err := i.addPod(podOf(pod))
	if err == nil && i.last.anonymous() && len(binaryaffinity.TagsOf(pod.Labels)) == 0 { // else each is met
		i.kin = held.Kin
	}
	return err
}

func (i *Impact) addTemplates(t *Templates) {
	for _, request := range t.requests {
		i.subjects = append(i.subjects, &subject{object: ObjectOf(&t.Owner), request: new(*request)}) // an Evaluator writes to it
	}
	if t.err != nil { // of one object, which must not keep all others from being judged
		i.Note(fmt.Sprintf("%s: %v", t.Owner.Object, t.err))
	}
}

// addPod has a Pod share the request of the one before it where it asks the same, as the Pods of
// one template do: they are judged once.
func (i *Impact) addPod(pod Pod) (err error) {
	if pod.unread != nil {
		i.Note(pod.unread.Error())
		return nil
	}
	if err := meet(i.state, &pod); err != nil {
		return err
	}
	s := &subject{object: Object{"v1", state.Pod.Kind, pod.Namespace, pod.Metadata.Name}, node: pod.Node, uid: pod.Metadata.UID}
	i.last = pod
	if last := len(i.subjects) - 1; last >= 0 && i.last.asksAs(i.subjects[last].request) {
		s.request = i.subjects[last].request
	} else {
		s.request = &review.Request{Namespace: pod.Namespace, Creator: pod.creator()}
		s.request.Pod, err = Completed(pod.Pod)
	}
	i.subjects = append(i.subjects, s)
	return err
}

// anonymous says that no verdict rests on who the Pod is, or names it: messages call it by its
// generateName, and who it is counts among its neighbours alone.
func (p *Pod) anonymous() bool { return p.Metadata.GenerateName != "" && !p.requires() }

// asksAs says whether the Pod differs from that of a request in nothing that a verdict rests on or
// names.
func (p *Pod) asksAs(other *review.Request) bool {
	own, theirs := &p.Metadata, &other.Pod.Metadata
	return other.Template == nil && own.GenerateName == theirs.GenerateName && p.Namespace == other.Namespace &&
		maps.Equal(own.Labels, theirs.Labels) && maps.Equal(own.Annotations, theirs.Annotations) && p.anonymous() &&
		reflect.DeepEqual(&own.OwnerReferences, &theirs.OwnerReferences) && reflect.DeepEqual(&p.Spec, &other.Pod.Spec)
}

// each visits the subjects from one up to another that share a request, on all processors.
func (i *Impact) each(ctx context.Context, visit func(from, to int)) {
	var starts []int
	for at, s := range i.subjects {
		if at == 0 || s.request == nil || s.request != i.subjects[at-1].request {
			starts = append(starts, at)
		}
	}
	starts = append(starts, len(i.subjects))
	workqueue.ParallelizeUntil(ctx, workers, len(starts)-1, func(n int) { visit(starts[n], starts[n+1]) })
}

// Only leaves the releases of a namespace, and what runs there or where these deploy; "" leaves all.
func (i *Impact) Only(namespace string) {
	if i.only = namespace; namespace == "" {
		return
	}
	wanted := map[string]bool{namespace: true}
	for _, release := range i.Releases() {
		wanted[release.Release.TargetNamespace] = true
	}
	i.subjects = slices.DeleteFunc(i.subjects, func(s *subject) bool { return !wanted[s.object.Namespace] })
}

// Releases are those that are judged, by namespace and name.
func (i *Impact) Releases() []*lineage.Object { return releasesIn(i.state, i.only) }

// releasesIn are those of a namespace, or with "" of all.
func releasesIn(s *state.State, namespace string) []*lineage.Object {
	if namespace == "" {
		return s.Releases().All()
	}
	return s.Releases().Releases([]string{namespace})
}
