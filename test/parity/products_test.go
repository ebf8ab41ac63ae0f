package parity_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
	"github.com/cozystack/affinityclass/test/harness/chains"
)

// look is how a Pod may be, and the class that its release names.
type look struct{ class, spec string }

func looks() []look {
	return []look{
		{"dc1", in("dc1")}, {"dc1", in("dc2")}, {"dc1", forgotten}, {"dc1", within("dc1")}, {"dc1", within("dc1, dc2")}, {"fast", in("dc1")}, {"dc9", in("dc1")}, {"Dc_1", in("dc1")},
		{"", forgotten}, {"dc12", in("dc2")}, {"dc12", within("dc2, dc1")}, {"dc12", within("dc1, dc2, dc3")}, {"dc12", forgotten}, {"warned", forgotten}, {"audited", forgotten},
		{"dc12", `{containers: [{name: c, image: i}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}}}`},
	}
}

// drawn puts the objects of a diagram into namespaces of its own, and gives the first of
// them apart. The releases name the class, if any.
func drawn(w *world, drawing *chains.World, class string) (first object) {
	mark := fmt.Sprintf("-%d", len(w.cases))
	spaces := map[string]bool{}
	for _, o := range drawing.Objects {
		there := moved(o, mark)
		spaces[there.Namespace] = true
		if class != "" && o.Release != nil {
			there.Labels["apps.cozystack.io/affinity-class"] = class
		}
		content := object{}
		if err := yaml.Unmarshal(chains.JSON(there), &content); err != nil {
			panic(err) // of the corpus itself
		}
		if class != "" && o.Release != nil {
			content["spec"].(object)["values"] = object{"affinityClass": class}
		}
		if o == drawing.Start {
			first = content
		} else {
			w.objects = append(w.objects, content)
		}
	}
	delete(spaces, "")
	for space := range spaces {
		w.objects = append(w.objects, namespace(space, "affinity.cozystack.io/enforce: deny"))
	}
	return first
}

// moved is an object in a namespace whose name ends in a mark, as are those that it leads
// to.
func moved(o *lineage.Object, mark string) *lineage.Object {
	there := *o
	there.Labels, there.UID, there.Owners = maps.Clone(o.Labels), o.UID+types.UID(mark), slices.Clone(o.Owners)
	if there.Namespace != "" {
		there.Namespace += mark
	}
	for i := range there.Owners {
		there.Owners[i].UID += types.UID(mark)
	}
	if in := there.Labels[lineage.LabelFluxNamespace]; in != "" {
		there.Labels[lineage.LabelFluxNamespace] = in + mark
	}
	if o.Release != nil && o.Release.TargetNamespace != "" {
		deploys := *o.Release
		deploys.TargetNamespace += mark
		there.Release = &deploys
	}
	return &there
}

// chained are Pods of every known chain of owners, by every look: the one steps through
// the other.
func chained() *world {
	w := &world{name: "chains", objects: classes(), sparse: 4}
	step := 0
	for _, chain := range chains.Known() {
		for _, look := range looks() {
			if step++; step%5 != 0 {
				continue
			}
			made := drawn(w, chain.World(), look.class)
			made["spec"] = read(look.spec)[0]
			w.cases = append(w.cases, &asked{about: "chain", object: made})
		}
	}
	return w
}

// broken are chains that lead nowhere, or to more than one release.
func broken() *world {
	w := &world{name: "broken chains", objects: classes()}
	add := func(spec string, drawing *chains.World, classes ...string) {
		first := drawn(w, drawing, "")
		for i, class := range classes {
			for _, o := range w.objects[len(w.objects)-len(drawing.Objects):] {
				if o["kind"] == "HelmRelease" && o["metadata"].(object)["name"] == fmt.Sprintf("r%d", i) {
					o["metadata"].(object)["labels"].(object)["apps.cozystack.io/affinity-class"] = class
					o["spec"].(object)["values"] = object{"affinityClass": class}
				}
			}
		}
		first["spec"] = read(spec)[0]
		w.cases = append(w.cases, &asked{about: "broken chain", object: first})
	}
	gone := chains.Draw("Pod shop/web-x < ReplicaSet web @ shop/web")
	gone.Objects = gone.Objects[:1]
	recreated := chains.Draw("Pod shop/web-x < ReplicaSet web !uid @ shop/web")
	cycle := chains.Draw("Pod shop/web-x < ReplicaSet web < Deployment web")
	set, owner := cycle.Find("ReplicaSet", "web"), cycle.Find("Deployment", "web")
	owner.Owners = slices.Clone(set.Owners)
	owner.Owners[0].Kind, owner.Owners[0].Name, owner.Owners[0].UID = "ReplicaSet", set.Name, set.UID
	for _, spec := range []string{in("dc1"), in("dc2"), forgotten} {
		for _, drawing := range []*chains.World{gone, recreated, cycle, chains.Draw("Pod shop/web-x")} {
			add(spec, drawing)
		}
		for _, pair := range [][]string{{"dc1", "dc1"}, {"dc1", "dc2"}, {"dc1", "fast"}, {"dc12", "dc1"}, {"dc1", "warned"}} {
			add(spec, chains.Draw("Pod shop/web-x <- StatefulSet a @ shop/r0", "Pod shop/web-x <- StatefulSet b @ shop/r1"), pair...)
		}
	}
	return w
}

// forbidden are Pods of an owner whose kind may not be read.
func forbidden() *world {
	w := &world{name: "owners forbidden", objects: classes()}
	w.fault = func(cluster *apiserver.Server, _ *state.State) { cluster.Forbid("statefulsets") }
	for _, spec := range []string{in("dc1"), in("dc2"), forgotten} {
		made := drawn(w, chains.Draw("Pod shop/db-0 < StatefulSet db @ shop/db"), "dc1")
		made["spec"] = read(spec)[0]
		w.cases = append(w.cases, &asked{about: "unread owner", object: made})
	}
	return w
}

// unresolved are Pods and HelmReleases whose owner is missing or of a kind that is not served, in
// each mode, in namespaces with and without a class in use.
func unresolved() *world {
	w := &world{name: "unresolved owners", objects: classes()}
	for _, mode := range []string{"deny", "warn", "audit"} {
		for _, class := range []string{"", "dc1"} {
			space, about := "ns-"+mode+class, "unresolved owner"
			w.objects = append(w.objects, namespace(space, "affinity.cozystack.io/enforce: "+mode), release(space, "web", class))
			for i, owner := range []object{
				{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "gone", "uid": "gone", "controller": true},
				{"apiVersion": "nobody.example.org/v1", "kind": "Ghost", "name": "ghost", "uid": "ghost", "controller": true},
			} {
				for n, spec := range []string{in("dc1"), forgotten} {
					made := pod(space, fmt.Sprintf("p%d-%d", i, n), "", spec)
					made["metadata"].(object)["ownerReferences"] = []any{owner}
					w.cases = append(w.cases, &asked{about: about, object: made})
				}
			}
		}
		space := "parts-" + mode
		part := release(space, "part", "")
		part["metadata"].(object)["ownerReferences"] = []any{object{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "gone", "uid": "gone"}}
		w.objects = append(w.objects, namespace(space, "affinity.cozystack.io/enforce: "+mode))
		w.cases = append(w.cases, &asked{about: "unresolved owner", object: part})
	}
	return w
}

// templates are workloads of every built-in kind, by every look.
func templates() *world {
	w := &world{name: "templates", objects: classes(), sparse: 4}
	for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob"} {
		for _, look := range looks() {
			made := drawn(w, chains.Draw(kind+" shop/web @ shop/web"), look.class)
			spec := object{"template": object{"spec": read(look.spec)[0]}}
			if kind == "CronJob" {
				spec = object{"jobTemplate": object{"spec": spec}}
			}
			made["spec"] = spec
			w.cases = append(w.cases, &asked{about: "template", object: made})
		}
	}
	return w
}

// operators are the resources of operators that other tests have, good ones and bad, in
// a release of class dc1.
func operators(t *testing.T) *world {
	t.Helper()
	files, err := filepath.Glob("../testdata/operators/*.yaml")
	if err != nil || len(files) < 40 {
		t.Fatalf("%d files: %v", len(files), err)
	}
	w := &world{name: "operators", objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"), release("shop", "dc1", "dc1")), sparse: 3}
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for n, document := range strings.Split(string(text), "\n---\n") {
			made := read(document)[0]
			meta := made["metadata"].(object)
			meta["name"], meta["uid"], meta["labels"] = fmt.Sprintf("r%d-%d", i, n), fmt.Sprintf("u%d-%d", i, n), object{"helm.toolkit.fluxcd.io/name": "dc1"}
			one := &asked{about: "operator", object: made}
			if list, bad := strings.CutPrefix(strings.Split(document, "\n")[0], "# denied: "); bad {
				one.fields = strings.Split(list, ", ")
			}
			gvk := schema.FromAPIVersionAndKind(made["apiVersion"].(string), made["kind"].(string))
			w.kinds = append(w.kinds, chains.Kind{GroupVersionKind: gvk, Resource: strings.ToLower(gvk.Kind) + "s"})
			w.cases = append(w.cases, one)
		}
	}
	return w
}

// binaryValues is the corpus of values that parser and webhook are held to, each on a
// Pod and in a template.
func binaryValues(t *testing.T) *world {
	t.Helper()
	text, err := os.ReadFile("../testdata/binary-affinity/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var entries []struct {
		Value, Verdict, Path, Says, Becomes string
		Pad                                 int
	}
	if err := yaml.UnmarshalStrict(text, &entries); err != nil || len(entries) < 200 {
		t.Fatalf("a corpus of %d values: %v", len(entries), err)
	}
	w := &world{name: "binary values", objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny")), sparse: 40}
	for i, e := range entries {
		made := bearing(fmt.Sprintf("p%d", i), e.Value+strings.Repeat(" ", max(0, e.Pad-len(e.Value))), "", forgotten)
		w.cases = append(w.cases, &asked{about: "binary", object: made}, &asked{about: "binary", object: deployment(made, fmt.Sprintf("d%d", i))})
	}
	return w
}
