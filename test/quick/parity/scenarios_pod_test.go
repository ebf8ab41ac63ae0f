package parity_test

import (
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const importer = "system:serviceaccount:cdi:importer"

// exemption returns an AffinityExemption with the given spec fields in YAML.
func exemption(name, spec string) object {
	return parseYAML(fmt.Sprintf("{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: %s}, spec: {reason: it cannot carry a selector, %s}}", name, spec))[0]
}

// restoreScenario has restored Pods that wait, with and without their class.
func restoreScenario() *scenario {
	w := &scenario{name: "restores", objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"), namespace("soft", "affinity.cozystack.io/enforce: warn"))}
	for _, in := range []string{"shop", "soft"} {
		for _, class := range []string{"dc1", "gone"} {
			obj := pod(in, "of-"+class, "", "{containers: [{name: c, image: i}], schedulingGates: [{name: affinity.cozystack.io/restore}]}")
			metadata := obj["metadata"].(object)
			metadata["labels"], metadata["annotations"] = object{"velero.io/restore-name": "nightly"}, object{"affinity.cozystack.io/class": class}
			w.cases = append(w.cases, &testCase{about: "restore", object: obj})
		}
	}
	return w
}

// exemptionScenario has Pods created by users that exemptions name, with and without --creator.
func exemptionScenario() *scenario {
	w := &scenario{name: "exemptions", flags: withoutInjection(), objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"), namespace("soft", "affinity.cozystack.io/enforce: warn"),
		release("shop", "dc1", "dc1"), release("soft", "dc1", "dc1"), namespace("tenant-acme", `affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"`), tenant("tenants", "other", "{}"),
		exemption("always", "usernames: [lasting], namespaces: [shop, soft, tenant-acme]"), exemption("expired", `usernames: [late], expires: "2020-01-01T00:00:00Z"`),
		exemption("running", `usernames: [early], expires: "2999-01-01T00:00:00Z"`), exemption("elsewhere", "usernames: [elsewhere], namespaces: [other]"),
		exemption("of-jobs", "usernames: [jobs], ownerKind: {group: batch, kind: Job}"), exemption("labelled", "usernames: [labels], podSelector: {matchLabels: {a: b}}"),
		exemption("of-namespace", `usernames: ["system:serviceaccount:cdi:*"], podSelector: {matchLabels: {disk: import}}`))}
	number := 0
	for _, account := range []string{"lasting", "late", "early", "elsewhere", "jobs", "labels", importer, "nobody"} {
		for _, passCreator := range []bool{true, false} {
			for _, in := range []struct{ namespace, release, spec string }{
				{"shop", "dc1", zoneSelector("dc1")}, {"shop", "dc1", zoneSelector("dc2")}, {"shop", "dc1", gatedZoneSelector("dc2")}, {"soft", "dc1", unconstrained}, {"tenant-acme", "", unconstrained},
			} {
				number++
				about := "exemption"
				if in.namespace == "soft" {
					about = "mode"
				}
				obj := pod(in.namespace, fmt.Sprintf("p%d", number), in.release, in.spec)
				labels := obj["metadata"].(object)["labels"].(object)
				labels["a"], labels["disk"] = map[bool]string{true: "b", false: "c"}[number%2 == 0], "import"
				w.cases = append(w.cases, &testCase{about: about, object: obj, creator: account, passCreator: passCreator})
			}
		}
	}
	mirror := pod("shop", "mirror", "dc1", zoneSelector("dc2"))
	mirror["metadata"].(object)["annotations"] = object{"kubernetes.io/config.mirror": "x"}
	w.cases = append(w.cases, &testCase{about: "mirror", object: mirror, creator: "system:node:a", groups: []string{"system:nodes"}})
	return w
}

// binaryPod returns a Pod with a binary affinity value and space-separated tags.
func binaryPod(name, value, tags, spec string) object {
	obj := pod("shop", name, "", spec)
	meta := obj["metadata"].(object)
	if value != "" {
		meta["annotations"] = object{"affinity.cozystack.io/binary": value}
	}
	for _, tag := range strings.Fields(tags) {
		meta["labels"].(object)["tag.affinity.cozystack.io/"+tag] = ""
	}
	return obj
}

// twoZoneCluster returns one node in each of two zones, and a Pod with the tag db on the node in
// dc1.
func twoZoneCluster() []object {
	node := func(name, zone string) object {
		return parseYAML(fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {kubernetes.io/hostname: %[1]s, topology.kubernetes.io/zone: %s}},
  status: {allocatable: {cpu: "8", memory: 32Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}`, name, zone))[0]
	}
	db := binaryPod("db", "", "db", `{nodeName: a, containers: [{name: c, image: i}]}`)
	db["status"] = object{"phase": "Running"}
	return append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"), release("shop", "dc1", "dc1"), node("a", "dc1"), node("b", "dc2"), db)
}

// neighbourScenario has Pods and workloads with binary affinity to the tags of other Pods.
func neighbourScenario() *scenario {
	w := &scenario{name: "neighbours", flags: withoutInjection(), objects: twoZoneCluster()}
	for i, value := range []string{
		`{"require_with_tag":["db"]}`, `{"require_with_tag":["ledger"]}`, `{"require_without_tag":["db"]}`, `{"require_without_tag":["ledger"]}`,
		`{"prefer_with_tag":["db"]}`, `{"prefer_with_tag":["ledger"]}`, `{"prefer_without_tag":["db"]}`, `{"require_with_tag":["db"],"require_without_tag":["ledger"]}`,
		`{"require_with_tag":["own"]}`, `{}`,
	} {
		for n, spec := range []string{unconstrained, zoneSelector("dc1"), zoneSelector("dc2")} {
			obj := binaryPod(fmt.Sprintf("p%d-%d", i, n), value, map[int]string{8: "own"}[i], spec)
			w.cases = append(w.cases, &testCase{about: "neighbours", object: obj})
			if n == 0 {
				w.cases = append(w.cases, &testCase{about: "neighbours of templates", object: deployment(obj, fmt.Sprintf("d%d", i))})
			}
		}
	}
	lost := binaryPod("lost", `{"require_with_tag":["db"]}`, "", unconstrained)
	w.cases = append(w.cases, &testCase{about: "bare", object: lost, skipMutation: true})
	return w
}

// deployment returns a Deployment with the Pod as its template.
func deployment(pod object, name string) object {
	meta := pod["metadata"].(object)
	return object{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": object{"name": name, "namespace": meta["namespace"], "uid": "u-" + name},
		"spec": object{"template": object{"metadata": object{"annotations": meta["annotations"], "labels": meta["labels"]}, "spec": pod["spec"]}}}
}

// forbiddenReadScenario forbids reading a resource after the server's State is loaded.
func forbiddenReadScenario(about, resource string) *scenario {
	w := &scenario{name: resource + " forbidden", objects: append(twoZoneCluster(), release("shop", "dc9", "dc9"))}
	w.fault = func(cluster *apiserver.Server, s *state.State) {
		cluster.Forbid(resource)
		if resource == "nodes" { // as if the server's live list had failed
			s.MarkUnread(state.Node, "", apierrors.NewForbidden(schema.GroupResource{Resource: resource}, "", errors.New("no")))
		}
	}
	about = "unread " + about
	w.cases = append(w.cases, &testCase{about: about, object: pod("shop", "kept", "dc1", zoneSelector("dc1"))}, &testCase{about: about, object: pod("shop", "broken", "dc1", zoneSelector("dc2"))},
		&testCase{about: about, object: binaryPod("requires", `{"require_with_tag":["ledger"]}`, "", unconstrained)}, &testCase{about: about, object: pod("shop", "free", "", unconstrained)},
		&testCase{about: about, object: binaryPod("malformed", "{", "", unconstrained)}, &testCase{about: about, object: pod("shop", "named", "dc1", zoneSelector("dc2")), creator: "lasting", passCreator: true},
		&testCase{about: about, object: pod("shop", "lost", "dc9", zoneSelector("dc2"))})
	return w
}

// failedReadScenarios have an API server that returns internal errors for owners, classes or nodes.
func failedReadScenarios() []*scenario {
	var all []*scenario
	for about, part := range map[string]string{"owner": "/statefulsets/db", "classes": "/affinityclasses", "neighbours": "/nodes"} {
		w := &scenario{name: "failed reads of " + about, objects: twoZoneCluster()}
		w.fault = func(cluster *apiserver.Server, s *state.State) {
			cluster.Refuse(func(path string) *apierrors.StatusError {
				if strings.Contains(path, part) {
					return apierrors.NewInternalError(errors.New("etcd is unavailable"))
				}
				return nil
			})
			if part == "/nodes" {
				s.MarkUnread(state.Node, "", apierrors.NewInternalError(errors.New("etcd is unavailable")))
			}
		}
		owned := pod("shop", "db-0", "", unconstrained)
		owned["metadata"].(object)["ownerReferences"] = []any{object{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u1", "controller": true}}
		w.cases = []*testCase{
			{about: "unread " + about, object: map[string]object{"owner": owned, "classes": pod("shop", "broken", "dc1", zoneSelector("dc2")),
				"neighbours": binaryPod("requires", `{"require_with_tag":["ledger"]}`, "", unconstrained)}[about]},
			{about: "unread " + about, object: binaryPod("malformed", "{", "", unconstrained)},
		}
		all = append(all, w)
	}
	return all
}

// classChangeScenario has Pods of releases that are changing from one class to another.
func classChangeScenario() *scenario {
	w := &scenario{name: "former classes", objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"))}
	for i, change := range []struct {
		class, previous string
		ready           bool
	}{{"dc2", "dc1", false}, {"dc2", "dc1", true}, {"dc2", "-", false}, {"dc2", "dc9,fast", false}} {
		changing := release("shop", fmt.Sprintf("r%d", i), change.class)
		meta := changing["metadata"].(object)
		meta["annotations"] = object{"affinity.cozystack.io/class-source": "explicit", "affinity.cozystack.io/previous-class": change.previous}
		if !change.ready {
			meta["generation"] = 2
		}
		w.objects = append(w.objects, changing)
		for n, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2"), unconstrained} {
			w.cases = append(w.cases, &testCase{about: "former class", object: pod("shop", fmt.Sprintf("p%d-%d", i, n), fmt.Sprintf("r%d", i), spec)})
		}
	}
	return w
}
