package state

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// childOf returns a release in the namespace shop whose Flux labels name the parent, if one is
// given.
func childOf(name, parentNamespace, parent string) *unstructured.Unstructured {
	release := Lookup(HelmRelease).New().(*unstructured.Unstructured)
	release.SetNamespace("shop")
	release.SetName(name)
	labels := map[string]string{"a": "b"}
	if parent != "" {
		labels[lineage.LabelFluxName] = parent
	}
	if parentNamespace != "" {
		labels[lineage.LabelFluxNamespace] = parentNamespace
	}
	release.SetLabels(labels)
	return release
}

func toLineage(release *unstructured.Unstructured) *lineage.Object {
	return lineage.FromRelease(release, release.Object)
}

// describeFamilies returns one line for each parent, listing its children.
func (r *Releases) describeFamilies() []string {
	var drawn []string
	for _, parent := range r.Parents() {
		line := parent.String() + ":"
		for _, child := range r.Children(parent.Namespace, parent.Name) {
			line += " " + child.Name
		}
		drawn = append(drawn, line)
	}
	return drawn
}

func TestReleases_IndexesChildrenByFluxLabels(t *testing.T) {
	c := newReleases()
	remove := func(release *unstructured.Unstructured) { c.remove(client.ObjectKeyFromObject(release)) }
	set := func(release *unstructured.Unstructured) { c.set(toLineage(release)) }
	for _, step := range []struct {
		name   string
		do     func(*unstructured.Unstructured)
		object *unstructured.Unstructured
		want   []string
	}{
		{"a release without Flux labels has no parent", set, childOf("web", "", ""), nil},
		{"the parent's namespace defaults to the child's", set, childOf("web-db", "", "web"), []string{"shop/web: web-db"}},
		{"an explicit namespace names the same parent", set, childOf("web-cache", "shop", "web"), []string{"shop/web: web-cache web-db"}},
		{"a parent need not be there", set, childOf("web-far", "zoo", "gone"), []string{"shop/web: web-cache web-db", "zoo/gone: web-far"}},
		{"an update keeps one entry", set, childOf("web-db", "", "web"), []string{"shop/web: web-cache web-db", "zoo/gone: web-far"}},
		{"one moves to another parent", set, childOf("web-db", "zoo", "gone"), []string{"shop/web: web-cache", "zoo/gone: web-db web-far"}},
		{"one leaves its parent", set, childOf("web-cache", "", ""), []string{"zoo/gone: web-db web-far"}},
		{"a namespace alone names nothing", set, childOf("web-cache", "zoo", ""), []string{"zoo/gone: web-db web-far"}},
		{"deletion uses the cached labels", remove, childOf("web-db", "", ""), []string{"zoo/gone: web-far"}},
		{"one that was never there is deleted", remove, childOf("none", "zoo", "gone"), []string{"zoo/gone: web-far"}},
		{"the last one is deleted", remove, childOf("web-far", "zoo", "gone"), nil},
	} {
		step.do(step.object)
		if diff := cmp.Diff(step.want, c.describeFamilies()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
	}
	if len(c.children) != 0 {
		t.Errorf("deleted entries remain: %v", c.children)
	}
}

func TestReleases_ChildrenReturnsCurrentVersion(t *testing.T) {
	c := newReleases()
	c.set(toLineage(childOf("web-db", "", "web")))
	moved := childOf("web-db", "", "web")
	moved.SetAnnotations(map[string]string{policy.ClassAnnotation: "new"})
	c.set(toLineage(moved))
	held, _ := c.Release("shop", "web-db")
	if got := c.Children("shop", "web"); len(got) != 1 || got[0] != held || held.Annotations[policy.ClassAnnotation] != "new" {
		t.Errorf("the child is %v, the release %v", got, held)
	}
	c.remove(client.ObjectKeyFromObject(moved))
	if got := c.Children("shop", "web"); len(got) != 0 {
		t.Errorf("children remain after deletion: %v", got)
	}
}

func TestReleases_Deploying(t *testing.T) {
	s := New(Options{})
	for _, step := range []struct {
		name string
		spec map[string]any // nil deletes the release
		want []string       // the namespaces that it deploys into
	}{
		{"no target", map[string]any{}, []string{"shop"}},
		{"its own namespace as the target", map[string]any{"targetNamespace": "shop"}, []string{"shop"}},
		{"another target", map[string]any{"targetNamespace": "a"}, []string{"a", "shop"}},
		{"a remote cluster", map[string]any{"targetNamespace": "a", "kubeConfig": map[string]any{}}, nil},
		{"a changed target", map[string]any{"targetNamespace": "b"}, []string{"b", "shop"}},
		{"deleted", nil, nil},
	} {
		release := childOf("web", "", "")
		release.Object["spec"] = step.spec
		if step.spec == nil {
			s.Gone(HelmRelease, client.ObjectKeyFromObject(release))
		} else if err := s.Set(HelmRelease, release); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, namespace := range []string{"", "a", "b", "shop"} {
			releases, err := Fixed{s}.Deploying(t.Context(), namespace)
			if err != nil {
				t.Fatal(err)
			}
			for range releases {
				got = append(got, namespace)
			}
		}
		if diff := cmp.Diff(step.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
	}

	s.MarkUnread(HelmRelease, "shop", ErrNotInFiles)
	if _, err := (Fixed{s}).Deploying(t.Context(), "shop"); !errors.Is(err, ErrNotInFiles) {
		t.Errorf("with unread HelmReleases: got error %v, want %v", err, ErrNotInFiles)
	}
}
