package parity_test

import (
	"cmp"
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
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// variant is a Pod spec and the class that the Pod's release names.
type variant struct{ class, spec string }

func variants() []variant {
	return []variant{
		{"dc1", zoneSelector("dc1")}, {"dc1", zoneSelector("dc2")}, {"dc1", unconstrained}, {"dc1", zoneAffinity("dc1")}, {"dc1", zoneAffinity("dc1, dc2")}, {"fast", zoneSelector("dc1")}, {"dc9", zoneSelector("dc1")}, {"Dc_1", zoneSelector("dc1")},
		{"", unconstrained}, {"dc12", zoneSelector("dc2")}, {"dc12", zoneAffinity("dc2, dc1")}, {"dc12", zoneAffinity("dc1, dc2, dc3")}, {"dc12", unconstrained}, {"warned", unconstrained}, {"audited", unconstrained},
		{"dc12", `{containers: [{name: c, image: i}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}}}`},
	}
}

// addChain adds the objects of an owner chain to the scenario, in namespaces of their own. It does
// not add the chain's first object but returns it. Unless class is empty, the releases name it.
func addChain(w *scenario, drawing *chains.World, class string) (first object) {
	suffix := fmt.Sprintf("-%d", len(w.cases))
	spaces := map[string]bool{}
	for _, o := range drawing.Objects {
		there := withSuffix(o, suffix)
		spaces[there.Namespace] = true
		if class != "" && o.Release != nil {
			there.Labels["apps.cozystack.io/affinity-class"] = class
		}
		content := object{}
		if err := yaml.Unmarshal(chains.JSON(there), &content); err != nil {
			panic(err) // a bug in the corpus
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

// withSuffix returns a copy of o with a suffix appended to its namespace and UID, and to those that
// it references.
func withSuffix(o *lineage.Object, suffix string) *lineage.Object {
	there := *o
	there.Labels, there.UID, there.Owners = maps.Clone(o.Labels), o.UID+types.UID(suffix), slices.Clone(o.Owners)
	if there.Namespace != "" {
		there.Namespace += suffix
	}
	for i := range there.Owners {
		there.Owners[i].UID += types.UID(suffix)
	}
	if in := there.Labels[lineage.LabelFluxNamespace]; in != "" {
		there.Labels[lineage.LabelFluxNamespace] = in + suffix
	}
	if o.Release != nil && o.Release.TargetNamespace != "" {
		deploys := *o.Release
		deploys.TargetNamespace += suffix
		there.Release = &deploys
	}
	return &there
}

// ownerChainScenario pairs every known owner chain with the variants, taking every fifth pair.
func ownerChainScenario() *scenario {
	w := &scenario{name: "chains", objects: classes()}
	step := 0
	for _, chain := range chains.Known() {
		for _, variant := range variants() {
			if step++; step%5 != 0 {
				continue
			}
			obj := addChain(w, chain.World(), variant.class)
			obj["spec"] = parseYAML(variant.spec)[0]
			w.cases = append(w.cases, &testCase{about: "chain", object: obj})
		}
	}
	return w
}

// brokenChainScenario has owner chains that lead to no release or to several.
func brokenChainScenario() *scenario {
	w := &scenario{name: "broken chains", objects: classes()}
	add := func(spec string, drawing *chains.World, classes ...string) {
		first := addChain(w, drawing, "")
		for i, class := range classes {
			for _, o := range w.objects[len(w.objects)-len(drawing.Objects):] {
				if o["kind"] == "HelmRelease" && o["metadata"].(object)["name"] == fmt.Sprintf("r%d", i) {
					o["metadata"].(object)["labels"].(object)["apps.cozystack.io/affinity-class"] = class
					o["spec"].(object)["values"] = object{"affinityClass": class}
				}
			}
		}
		first["spec"] = parseYAML(spec)[0]
		w.cases = append(w.cases, &testCase{about: "broken chain", object: first})
	}
	gone := chains.Draw("Pod shop/web-x < ReplicaSet web @ shop/web")
	gone.Objects = gone.Objects[:1]
	recreated := chains.Draw("Pod shop/web-x < ReplicaSet web !uid @ shop/web")
	cycle := chains.Draw("Pod shop/web-x < ReplicaSet web < Deployment web")
	set, owner := cycle.Find("ReplicaSet", "web"), cycle.Find("Deployment", "web")
	owner.Owners = slices.Clone(set.Owners)
	owner.Owners[0].Kind, owner.Owners[0].Name, owner.Owners[0].UID = "ReplicaSet", set.Name, set.UID
	for _, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2"), unconstrained} {
		for _, drawing := range []*chains.World{gone, recreated, cycle, chains.Draw("Pod shop/web-x")} {
			add(spec, drawing)
		}
		for _, pair := range [][]string{{"dc1", "dc1"}, {"dc1", "dc2"}, {"dc1", "fast"}, {"dc12", "dc1"}, {"dc1", "warned"}} {
			add(spec, chains.Draw("Pod shop/web-x <- StatefulSet a @ shop/r0", "Pod shop/web-x <- StatefulSet b @ shop/r1"), pair...)
		}
	}
	return w
}

// forbiddenOwnerScenario has Pods whose owner is of a kind that may not be read.
func forbiddenOwnerScenario() *scenario {
	w := &scenario{name: "owners forbidden", objects: classes()}
	w.fault = func(cluster *apiserver.Server, _ *state.State) { cluster.Forbid("statefulsets") }
	for _, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2"), unconstrained} {
		obj := addChain(w, chains.Draw("Pod shop/db-0 < StatefulSet db @ shop/db"), "dc1")
		obj["spec"] = parseYAML(spec)[0]
		w.cases = append(w.cases, &testCase{about: "unread owner", object: obj})
	}
	return w
}

// unresolvedOwnerScenario has Pods and HelmReleases whose owner is missing or of a kind that is not
// served, in each mode, in namespaces with and without a class in use.
func unresolvedOwnerScenario() *scenario {
	w := &scenario{name: "unresolved owners", objects: classes()}
	for _, mode := range []string{"deny", "warn", "audit"} {
		for _, class := range []string{"", "dc1"} {
			space, about := "ns-"+mode+class, "unresolved owner"
			w.objects = append(w.objects, namespace(space, "affinity.cozystack.io/enforce: "+mode), release(space, "web", class))
			for i, owner := range []object{
				{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "gone", "uid": "gone", "controller": true},
				{"apiVersion": "nobody.example.org/v1", "kind": "Ghost", "name": "ghost", "uid": "ghost", "controller": true},
			} {
				for n, spec := range []string{zoneSelector("dc1"), unconstrained} {
					obj := pod(space, fmt.Sprintf("p%d-%d", i, n), "", spec)
					obj["metadata"].(object)["ownerReferences"] = []any{owner}
					w.cases = append(w.cases, &testCase{about: about, object: obj})
				}
			}
		}
		space := "parts-" + mode
		part := release(space, "part", "")
		part["metadata"].(object)["ownerReferences"] = []any{object{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "gone", "uid": "gone"}}
		w.objects = append(w.objects, namespace(space, "affinity.cozystack.io/enforce: "+mode))
		w.cases = append(w.cases, &testCase{about: "unresolved owner", object: part})
	}
	return w
}

// templateScenario has every variant as the template of the common built-in workloads.
func templateScenario() *scenario {
	w := &scenario{name: "templates", flags: withoutInjection(), objects: classes()}
	for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob"} {
		for _, variant := range variants() {
			obj := addChain(w, chains.Draw(kind+" shop/web @ shop/web"), variant.class)
			spec := object{"template": object{"spec": parseYAML(variant.spec)[0]}}
			if kind == "CronJob" {
				spec = object{"jobTemplate": object{"spec": spec}}
			}
			obj["spec"] = spec
			w.cases = append(w.cases, &testCase{about: "template", object: obj})
		}
	}
	return w
}

// irregularPlurals has the resources of some kinds, which the commands look up in the chart's ownerKinds.
var irregularPlurals = map[string]string{
	"Elasticsearch": "elasticsearches", "EnterpriseSearch": "enterprisesearches", "Logstash": "logstashes", "Prometheus": "prometheuses", "Redis": "redis",
}

// operatorScenario puts the valid and invalid operator resources from test/testdata into a release
// of class dc1.
func operatorScenario(t *testing.T) *scenario {
	t.Helper()
	files, err := filepath.Glob("../../testdata/operators/*.yaml")
	if err != nil || len(files) < 40 {
		t.Fatalf("%d files: %v", len(files), err)
	}
	w := &scenario{name: "operators", flags: withoutInjection(), objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"), release("shop", "dc1", "dc1"))}
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for n, document := range strings.Split(string(text), "\n---\n") {
			obj := parseYAML(document)[0]
			meta := obj["metadata"].(object)
			meta["name"], meta["uid"], meta["labels"] = fmt.Sprintf("r%d-%d", i, n), fmt.Sprintf("u%d-%d", i, n), object{"helm.toolkit.fluxcd.io/name": "dc1"}
			one := &testCase{about: "operator", object: obj}
			if list, bad := strings.CutPrefix(strings.Split(document, "\n")[0], "# denied: "); bad {
				one.fields = strings.Split(list, ", ")
			}
			gvk := schema.FromAPIVersionAndKind(obj["apiVersion"].(string), obj["kind"].(string))
			plural := cmp.Or(irregularPlurals[gvk.Kind], strings.ToLower(gvk.Kind)+"s")
			w.kinds = append(w.kinds, chains.Kind{GroupVersionKind: gvk, Resource: plural})
			w.cases = append(w.cases, one)
		}
	}
	return w
}

// binaryValueScenario puts each binary affinity value from test/testdata on a Pod and in a template.
func binaryValueScenario(t *testing.T) *scenario {
	t.Helper()
	text, err := os.ReadFile("../../testdata/binary-affinity/values.yaml")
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
	w := &scenario{name: "binary values", flags: withoutInjection(), objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"))}
	for i, e := range entries {
		obj := binaryPod(fmt.Sprintf("p%d", i), e.Value+strings.Repeat(" ", max(0, e.Pad-len(e.Value))), "", unconstrained)
		w.cases = append(w.cases, &testCase{about: "binary", object: obj}, &testCase{about: "binary", object: deployment(obj, fmt.Sprintf("d%d", i))})
	}
	return w
}
