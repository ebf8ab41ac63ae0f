package parity_test

import (
	"fmt"
	"maps"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

const (
	denying      = "affinity.cozystack.io/enforce: deny"
	injecting    = `, affinity.cozystack.io/inject: "true"`
	notInjecting = `, affinity.cozystack.io/inject: "false"`
)

// annotate adds an annotation to an object unless the value is empty, and returns the object.
func annotate(o object, key, value string) object {
	if value == "" {
		return o
	}
	meta := o["metadata"].(object)
	annotations := object{key: value}
	if own, ok := meta["annotations"].(object); ok {
		maps.Copy(annotations, own)
	}
	meta["annotations"] = annotations
	return o
}

// workloadOf returns a built-in workload with the Pod as its template.
func workloadOf(kind string, pod object) object {
	o := deployment(pod, pod["metadata"].(object)["name"].(string))
	switch o["kind"] = kind; kind {
	case "Job":
		o["apiVersion"] = "batch/v1"
	case "CronJob":
		o["apiVersion"], o["spec"] = "batch/v1", object{"jobTemplate": object{"spec": o["spec"]}}
	}
	return o
}

// injectionScenario combines namespaces with and without injection, a default class and a list of allowed classes
// with Pods and workloads that name a class on the Pod, on the workload, through a release or not at
// all.
func injectionScenario() *scenario {
	w := &scenario{name: "injection", withStatus: true, objects: append(classes(),
		class("tolerant", `{nodeSelector: {pool: tolerant}, tolerations: [{key: pool, operator: Exists}]}`))}
	kinds := []string{"Deployment", "StatefulSet", "Job", "CronJob"}
	for _, n := range []struct{ name, labels, defaultClass, allowed, about string }{
		{"plain", denying + notInjecting, "", "", "annotation"},
		{"defaulted", denying + notInjecting, "dc1", "", "default"},
		{"injected", denying + injecting, "", "", "injection"},
		{"injected-default", denying + injecting, "dc12", "", "injection"},
		{"restricted", denying + injecting, "dc1", "dc1,tolerant", "injection"},
		{"restricted-without-default", denying + injecting, "", "dc1,dc2", "injection"},
		{"soft", "affinity.cozystack.io/enforce: warn" + injecting, "dc1", "", "mode"},
	} {
		space := annotate(annotate(namespace(n.name, n.labels), policy.DefaultClassAnnotation, n.defaultClass), policy.AllowedClassesAnnotation, n.allowed)
		w.objects = append(w.objects, space, release(n.name, "dc1", "dc1"))
		for _, named := range []struct{ pod, owner, release string }{
			{}, {pod: "dc2"}, {pod: "tolerant"}, {pod: "dc9"}, {owner: "dc2"}, {owner: "dc12"}, {pod: "fast", owner: "dc2"}, {release: "dc1"}, {pod: "fast", release: "dc1"}, {pod: "dc2", release: "dc1"},
		} {
			for _, spec := range []string{unconstrained, zoneSelector("dc2"), zoneAffinity("dc1, dc3")} {
				name := fmt.Sprintf("o%d", len(w.cases))
				if named.owner == "" {
					w.cases = append(w.cases, &testCase{about: n.about, object: annotate(pod(n.name, name, named.release, spec), policy.ClassAnnotation, named.pod)})
				}
				owner := workloadOf(kinds[len(w.cases)%len(kinds)], annotate(pod(n.name, name, "", spec), policy.ClassAnnotation, named.pod))
				if named.release != "" {
					owner["metadata"].(object)["labels"] = object{"helm.toolkit.fluxcd.io/name": named.release}
				}
				w.cases = append(w.cases, &testCase{about: n.about, object: annotate(owner, policy.ClassAnnotation, named.owner)})
			}
		}
	}
	return w
}

// exclusiveScenario has Pods and workloads that tolerate the taint of an exclusive class or name it, in
// namespaces with and without a grant.
func exclusiveScenario() *scenario {
	w := &scenario{name: "exclusive classes", withStatus: true, objects: append(classes(),
		class("gpu", `{nodeSelector: {topology.kubernetes.io/zone: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}`))}
	w.objects = append(w.objects, parseYAML(`{apiVersion: v1, kind: Node, metadata: {name: reserved, labels: {topology.kubernetes.io/zone: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}}`)...)
	for _, n := range []struct{ name, labels, allowed string }{
		{"other", denying + notInjecting, ""}, {"other-injected", denying + injecting, ""}, {"granted", denying + notInjecting, "gpu,dc1"}, {"granted-injected", denying + injecting, "gpu,dc1"},
		{"unlabelled", "", ""},
	} {
		w.objects = append(w.objects, annotate(namespace(n.name, n.labels), policy.AllowedClassesAnnotation, n.allowed))
		about := "exclusive"
		if n.labels == "" {
			about = "reservedNodes"
		}
		for _, named := range []string{"", "gpu", "dc1"} {
			for _, fields := range []string{
				``, `tolerations: [{operator: Exists}]`, `tolerations: [{key: other, operator: Exists}]`,
				`tolerations: [{key: gpu, operator: Exists}], nodeSelector: {topology.kubernetes.io/zone: dc1}`,
				`tolerations: [{key: gpu, operator: Exists}], nodeSelector: {topology.kubernetes.io/zone: gpu}`,
			} {
				obj := annotate(pod(n.name, fmt.Sprintf("o%d", len(w.cases)), "", `{containers: [{name: c, image: i}], `+fields+`}`), policy.ClassAnnotation, named)
				w.cases = append(w.cases, &testCase{about: about, object: obj}, &testCase{about: about, object: workloadOf("Deployment", obj)})
			}
		}
	}
	return w
}

// exemptTemplateScenario has workloads whose controllers are exempt, always, in some cases or no longer.
// The commands get no --creator, or that of the user who applies the workloads.
func exemptTemplateScenario() *scenario {
	account := func(controller string) string {
		return "system:serviceaccount:kube-system:" + controller + "-controller"
	}
	w := &scenario{name: "exempt templates", withStatus: true, objects: append(classes(),
		exemption("agents", fmt.Sprintf("usernames: [%q], ownerKind: {group: apps, kind: DaemonSet}", account("daemon-set"))),
		exemption("labelled", fmt.Sprintf("usernames: [%q], podSelector: {matchLabels: {exempt: 'yes'}}", account("replicaset"))),
		exemption("one-namespace", fmt.Sprintf("usernames: [%q], namespaces: [injected]", account("job"))),
		exemption("expired", fmt.Sprintf(`usernames: [%q], expires: "2020-01-01T00:00:00Z"`, account("statefulset"))),
		exemption("author", "usernames: [author]"))}
	for _, n := range [][2]string{{"plain", denying + notInjecting}, {"injected", denying + injecting}} {
		w.objects = append(w.objects, annotate(namespace(n[0], n[1]), policy.DefaultClassAnnotation, "dc1"))
		for _, c := range [][2]string{{"DaemonSet", "daemon-set"}, {"Deployment", "replicaset"}, {"StatefulSet", "statefulset"}, {"Job", "job"}, {"CronJob", "job"}} {
			for i, spec := range []string{unconstrained, zoneSelector("dc2"), zoneSelector("dc2"), zoneSelector("dc2")} {
				obj := pod(n[0], fmt.Sprintf("o%d", len(w.cases)), "", spec)
				obj["metadata"].(object)["labels"] = object{"exempt": []string{"yes", "no"}[i/3]}
				one := &testCase{about: "exempt template", object: workloadOf(c[0], obj), creator: account(c[1]), passCreator: i == 1}
				if i == 2 {
					one.applier = "author"
				}
				w.cases = append(w.cases, one)
			}
		}
	}
	return w
}
