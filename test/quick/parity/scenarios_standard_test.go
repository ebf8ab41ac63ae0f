package parity_test

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// standardScenario has Pods and workloads that name, miss or contradict a class, in namespaces without labels.
func standardScenario() *scenario {
	w := &scenario{name: "standard mode", withStatus: true, objects: classes()}
	for _, zone := range []string{"dc1", "dc2"} {
		w.objects = append(w.objects, parseYAML(fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {topology.kubernetes.io/zone: %[1]s}}}", zone))...)
	}

	for _, n := range []struct{ name, defaultClass, allowed string }{
		{name: "plain"}, {name: "defaulted", defaultClass: "dc1"}, {name: "misspelled", defaultClass: "dc9"}, {name: "restricted", defaultClass: "dc1", allowed: "dc1,warned"},
	} {
		w.objects = append(w.objects, annotate(annotate(namespace(n.name, ""), policy.DefaultClassAnnotation, n.defaultClass), policy.AllowedClassesAnnotation, n.allowed))

		add := func(o object) { w.cases = append(w.cases, &testCase{about: "standard mode", object: o}) }
		newPod := func(spec string) object { return pod(n.name, fmt.Sprintf("o%d", len(w.cases)), "", spec) }
		for _, class := range []string{"", "dc1", "dc9", "warned"} {
			for _, spec := range []string{unconstrained, zoneSelector("dc2")} {
				add(annotate(newPod(spec), policy.ClassAnnotation, class))
				add(annotate(workloadOf("Deployment", newPod(spec)), policy.ClassAnnotation, class))
			}
			add(annotate(workloadOf("Job", newPod(`{containers: [{name: c, image: i}], nodeName: dc2}`)), policy.ClassAnnotation, class))
		}
	}
	return w
}
