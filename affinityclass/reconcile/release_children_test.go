package reconcile

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// release builds a release from a description such as "shop/web dc1". Further words set the parent
// ("<web" or "<zoo/web"), the target namespace ("->shop"), or a flag: "app", "remote", "gone" or
// "derived".
func release(drawn string) *lineage.Object {
	words := strings.Fields(drawn)
	namespace, name, _ := strings.Cut(words[0], "/")
	object := &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: namespace, Name: name,
		Labels: map[string]string{}, Annotations: map[string]string{}, Release: &lineage.Release{},
	}
	for _, word := range words[1:] {
		describe(object, word)
	}
	return object
}

func describe(object *lineage.Object, word string) {
	parent, part := strings.CutPrefix(word, "<")
	target, elsewhere := strings.CutPrefix(word, "->")
	switch {
	case part:
		if namespace, name, other := strings.Cut(parent, "/"); other {
			object.Labels[lineage.LabelFluxNamespace], parent = namespace, name
		}
		object.Labels[lineage.LabelFluxName] = parent
	case elsewhere:
		object.Release.TargetNamespace = target
	case word == "app":
		object.Labels[lineage.LabelApplicationGroup], object.Labels[lineage.LabelApplicationKind], object.Labels[lineage.LabelApplicationName] = "g", "K", "n"
	case word == "remote":
		object.Release.Remote = true
	case word == "gone":
		object.Release.Terminating = true
	case word == "derived":
		object.Annotations[policy.SourceAnnotation] = string(policy.Parent)
	default:
		object.Labels[policy.ClassLabel] = word
	}
}

func TestStaleChildren_ComparesWithParent(t *testing.T) {
	tests := []struct {
		name   string
		reason string
		parent string
		child  string
		want   bool
	}{
		{name: "a child of another class", parent: "shop/web dc2", child: "shop/web-db dc1 <web", want: true},
		{name: "a child without a class", parent: "shop/web dc2", child: "shop/web-db <web", want: true},
		{name: "a child of the same class", parent: "shop/web dc2", child: "shop/web-db dc2 <web"},
		{name: "an application of its own", parent: "shop/web dc2", child: "shop/db dc1 app <web"},
		{name: "a child on another cluster", parent: "shop/web dc2", child: "shop/web-db dc1 remote <web"},
		{name: "a child that is being deleted", parent: "shop/web dc2", child: "shop/web-db dc1 gone <web"},
		{name: "a child of a parent that is being deleted", parent: "shop/web dc2 gone", child: "shop/web-db dc1 <web"},
		{name: "a child that got its class from one that has none now", parent: "shop/web", child: "shop/web-db dc1 derived <web", want: true},
		{name: "a child that named its class itself, of one that has none", reason: "it may", parent: "shop/web", child: "shop/web-db dc1 <web"},
		{name: "a child in the namespace into which the parent deploys", parent: "flux/web dc2 ->shop", child: "shop/web-db dc1 <flux/web", want: true},
		{name: "a child in a namespace into which it does not", reason: "anybody may write the label", parent: "flux/web dc2", child: "shop/web-db dc1 <flux/web"},
		{name: "a child of a parent that deploys to another cluster", parent: "shop/web dc2 remote", child: "shop/web-db dc1 <web"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := staleChildren(release(test.parent), []*lineage.Object{release(test.child)})
			if (len(got) == 1) != test.want {
				t.Errorf("stale children are %v, want one: %v; %s", got, test.want, test.reason)
			}
		})
	}
}

// drainQueue empties a queue and returns its items in order.
func drainQueue(q queue) []string {
	var names []string
	for q.Len() > 0 {
		next, _ := q.Get()
		names = append(names, next.String())
		q.Done(next)
	}
	return names
}

func newQueue(t *testing.T) queue {
	q := workqueue.NewTypedRateLimitingQueue(newBackoff())
	t.Cleanup(q.ShutDown)
	return q
}

func TestChildren_ChangedEnqueuesAffectedReleases(t *testing.T) {
	tests := []struct {
		name   string
		reason string
		before string
		after  string
		want   []string
	}{
		{name: "its class changed", before: "shop/web dc1", after: "shop/web dc2", want: []string{"shop/web"}},
		{name: "its class was removed", before: "shop/web dc1", after: "shop/web", want: []string{"shop/web"}},
		{name: "its class is the same", before: "shop/web dc1", after: "shop/web dc1 derived"},
		{name: "a release is new", reason: "its children may already exist", after: "shop/web dc1", want: []string{"shop/web"}},
		{name: "a child is new", reason: "it may have been admitted while its parent changed", after: "shop/web-db dc1 <web", want: []string{"shop/web-db", "shop/web"}},
		{name: "the class of a child changed", before: "shop/web-db dc1 <web", after: "shop/web-db dc2 <web", want: []string{"shop/web-db", "shop/web"}},
		{name: "a child has another parent", before: "shop/web-db dc1 <web", after: "shop/web-db dc1 <zoo/web", want: []string{"zoo/web"}},
		{name: "a child has no parent any more", before: "shop/web-db dc1 <web", after: "shop/web-db dc1"},
		{name: "a child was touched", before: "shop/web-db dc1 <web", after: "shop/web-db dc1 <web derived"},
		{name: "a release is gone", before: "shop/web dc1"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var before, after *lineage.Object
			if test.before != "" {
				before = release(test.before)
			}
			if test.after != "" {
				after = release(test.after)
			}
			c := NewChildren(family{})
			q := newQueue(t)
			c.Changed(before, after) // dropped: not the leader yet
			if err := c.start(t.Context(), q); err != nil {
				t.Fatal(err)
			}
			c.Changed(before, after)
			if diff := cmp.Diff(test.want, drainQueue(q)); diff != "" {
				t.Errorf("enqueued (-want +got); %s:\n%s", test.reason, diff)
			}
		})
	}
}

func TestChildren_StartEnqueuesEveryParent(t *testing.T) {
	c := NewChildren(newFamily("shop/web dc1", "shop/web-db dc1 <web", "shop/web-far dc1 <zoo/gone"))
	q := newQueue(t)
	if err := c.start(t.Context(), q); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"shop/web", "zoo/gone"}, drainQueue(q)); diff != "" {
		t.Errorf("enqueued (-want +got):\n%s", diff)
	}
}

func TestChildren_DropsChangesAfterLosingLeadership(t *testing.T) {
	c, old, next := NewChildren(family{}), newQueue(t), newQueue(t)
	for _, q := range []queue{old, next} {
		if err := c.start(t.Context(), q); err != nil {
			t.Fatal(err)
		}
	}
	c.detach(old) // the previous term ends late
	c.Changed(nil, release("shop/web dc1"))
	c.detach(next)
	c.Changed(nil, release("shop/db dc1"))
	if got := fmt.Sprint(drainQueue(old), drainQueue(next)); got != "[] [shop/web]" {
		t.Errorf("enqueued %s", got)
	}
}

// family is a fake Releases.
type family map[types.NamespacedName]*lineage.Object

func newFamily(drawn ...string) family {
	f := family{}
	for _, each := range drawn {
		object := release(each)
		f[types.NamespacedName{Namespace: object.Namespace, Name: object.Name}] = object
	}
	return f
}

func (f family) Release(namespace, name string) (*lineage.Object, bool) {
	object, ok := f[types.NamespacedName{Namespace: namespace, Name: name}]
	return object, ok
}

func (f family) Children(namespace, name string) []*lineage.Object {
	var found []*lineage.Object
	for _, object := range f {
		if parent, ok := lineage.FluxRelease(object); ok && parent == (types.NamespacedName{Namespace: namespace, Name: name}) {
			found = append(found, object)
		}
	}
	return found
}

func (f family) Parents() []types.NamespacedName {
	seen := map[string]types.NamespacedName{}
	for _, object := range f {
		if parent, ok := lineage.FluxRelease(object); ok {
			seen[parent.String()] = parent
		}
	}
	var names []types.NamespacedName
	for _, key := range slices.Sorted(maps.Keys(seen)) {
		names = append(names, seen[key])
	}
	return names
}
