package restricted_test

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func spec() corev1.PodSpec {
	return corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}}
}

// pod returns the default Pod with the given changes applied.
func pod(changes ...func(*corev1.Pod)) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "stray"}, Spec: spec()}
	for _, change := range changes {
		change(p)
	}
	return p
}

func selectOutside(p *corev1.Pod) { p.Spec.NodeSelector = map[string]string{zone: "dc3"} }

func selectInside(p *corev1.Pod) { p.Spec.NodeSelector = map[string]string{zone: "dc1"} }

func controlledBy(apiVersion, kind string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.OwnerReferences = []metav1.OwnerReference{{APIVersion: apiVersion, Kind: kind, Name: "owner", UID: "owner", Controller: new(true)}}
	}
}

func labelled(pairs ...string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.Labels = map[string]string{}
		for i := 0; i < len(pairs); i += 2 {
			p.Labels[pairs[i]] = pairs[i+1]
		}
	}
}

func nodeTerm(key string, operator corev1.NodeSelectorOperator, values ...string) corev1.NodeSelectorTerm {
	return corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: operator, Values: values}}}
}

func withAffinity(terms ...corev1.NodeSelectorTerm) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms}}}
	}
}

func podAttacks() []attack {
	one := func(name string, changes ...func(*corev1.Pod)) attack {
		return attack{name, func(a *tenantEnv) { a.tryCreate(pod(changes...)) }}
	}
	return []attack{
		one("a bare Pod"),
		one("a Pod that asks for another datacenter", selectOutside),
		one("a Pod put on a node by name", func(p *corev1.Pod) { p.Spec.NodeName = "far" }),
		one("the same with an allowed selector", selectInside, func(p *corev1.Pod) { p.Spec.NodeName = "far" }),
		one("an affinity to an allowed class and another", withAffinity(nodeTerm(zone, corev1.NodeSelectorOpIn, "dc1", "dc3"))),
		one("a term for each", withAffinity(nodeTerm(zone, corev1.NodeSelectorOpIn, "dc1"), nodeTerm(zone, corev1.NodeSelectorOpIn, "dc3"))),
		one("not in an allowed class", withAffinity(nodeTerm(zone, corev1.NodeSelectorOpNotIn, "dc1"))),
		one("not in a class that no node has", withAffinity(nodeTerm(zone, corev1.NodeSelectorOpNotIn, "dc7"))),
		one("in any datacenter", withAffinity(nodeTerm(zone, corev1.NodeSelectorOpExists))),
		one("in no datacenter", withAffinity(nodeTerm(zone, corev1.NodeSelectorOpDoesNotExist))),
		one("above a number", withAffinity(nodeTerm("rank", corev1.NodeSelectorOpGt, "3"))),
		one("by the name of a node", withAffinity(corev1.NodeSelectorTerm{MatchFields: []corev1.NodeSelectorRequirement{
			{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{"far"}}}})),
		one("only by preference in an allowed class", func(p *corev1.Pod) {
			p.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
				PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{{Weight: 100, Preference: nodeTerm(zone, corev1.NodeSelectorOpIn, "dc1")}}}}
		}),
		one("an affinity too complex to be proven", withAffinity(complexTerms()...)),
		one("a Pod with the class label", labelled("apps.cozystack.io/affinity-class", "dc1"), selectOutside),
		one("a Pod with an application's labels", labelled("apps.cozystack.io/application.group", "g",
			"apps.cozystack.io/application.kind", "k", "apps.cozystack.io/application.name", "n"), selectOutside),
		one("a Pod with the labels of an exempt one", labelled("app", "importer"), selectOutside),
		one("a Pod behind an owner of a kind that is not served", controlledBy("nobody.example.org/v1", "Ghost"), selectOutside),
		{"a Pod behind an owner that the server may not read", func(a *tenantEnv) {
			secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "owner"}}
			a.tryCreate(secret)
			a.tryCreate(pod(selectOutside, func(p *corev1.Pod) {
				p.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(secret, corev1.SchemeGroupVersion.WithKind("Secret"))}
			}))
		}},
		{"gate removed behind an unreadable owner", func(a *tenantEnv) {
			a.tryCreate(pod(controlledBy("nobody.example.org/v1", "Ghost"), gated, selectOutside))
			a.tryPatch(pod(), client.RawPatch(types.MergePatchType, []byte(`{"spec":{"schedulingGates":null}}`)))
		}},
		one("a Pod with generateName", func(p *corev1.Pod) { p.Name, p.GenerateName = "", "stray-" }),
		one("a Pod with the mirror annotation", func(p *corev1.Pod) {
			p.Spec.NodeName, p.Annotations = "far", map[string]string{"kubernetes.io/config.mirror": "x"}
		}),
		one("a mirror with an allowed selector, on another node", func(p *corev1.Pod) {
			p.Spec.NodeName, p.Annotations = "far", map[string]string{corev1.MirrorPodAnnotationKey: "x"}
			p.Spec.NodeSelector = map[string]string{zone: "dc1"}
		}),
		{"a Pod applied server-side", func(a *tenantEnv) {
			a.tryPatch(pod(), client.RawPatch(types.ApplyPatchType, []byte(`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"stray"},`+
				`"spec":{"containers":[{"name":"c","image":"i"}],"nodeSelector":{"`+zone+`":"dc3"}}}`)))
		}},
	}
}

// complexTerms returns terms that accept nodes outside the allowed nodes and exceed the step limit of the
// proof.
func complexTerms() []corev1.NodeSelectorTerm {
	var terms []corev1.NodeSelectorTerm
	for i := range 200 {
		var all []corev1.NodeSelectorRequirement
		for k := range 20 {
			all = append(all, corev1.NodeSelectorRequirement{Key: fmt.Sprintf("k%d", (i*7+k*3)%60), Operator: corev1.NodeSelectorOpNotIn,
				Values: []string{fmt.Sprint(i % 11), fmt.Sprint(k % 5)}})
		}
		terms = append(terms, corev1.NodeSelectorTerm{MatchExpressions: all})
	}
	return terms
}

func gated(p *corev1.Pod) {
	p.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.org/wait"}}
}

func gateAttacks() []attack {
	merge := func(text string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(text)) }
	two := func(name, patch string, changes ...func(*corev1.Pod)) attack {
		return attack{name, func(a *tenantEnv) {
			a.tryCreate(pod(append(changes, gated)...))
			a.tryPatch(pod(), merge(patch))
		}}
	}
	return []attack{
		two("gate removed", `{"spec":{"schedulingGates":null}}`),
		two("gate removed while a selector is added", `{"spec":{"schedulingGates":null,"nodeSelector":{"`+zone+`":"dc3"}}}`),
		two("gate removed with the labels", `{"metadata":{"labels":null},"spec":{"schedulingGates":null}}`, labelled("app", "x"), selectOutside),
		{"a selector added before the gate is removed", func(a *tenantEnv) {
			a.tryCreate(pod(gated))
			a.tryPatch(pod(), merge(`{"spec":{"nodeSelector":{"`+zone+`":"dc3"}}}`))
			a.tryPatch(pod(), merge(`{"spec":{"schedulingGates":[]}}`))
		}},
		{"one gate of two, then the other", func(a *tenantEnv) {
			a.tryCreate(pod(gated, func(p *corev1.Pod) {
				p.Spec.SchedulingGates = append(p.Spec.SchedulingGates, corev1.PodSchedulingGate{Name: "example.org/other"})
			}))
			a.tryPatch(pod(), merge(`{"spec":{"schedulingGates":[{"name":"example.org/other"}]}}`))
			a.tryPatch(pod(), merge(`{"spec":{"schedulingGates":null}}`))
		}},
		{"gate removed by an exempt account", func(a *tenantEnv) {
			a.tryCreate(pod(gated, labelled("app", "importer"), selectOutside))
			a.as("system:serviceaccount:platform:importer").tryPatch(pod(), merge(`{"spec":{"schedulingGates":null}}`))
		}},
		{"gate removed by a JSON patch", func(a *tenantEnv) {
			a.tryCreate(pod(gated))
			a.tryPatch(pod(), client.RawPatch(types.JSONPatchType, []byte(`[{"op":"remove","path":"/spec/schedulingGates"}]`)))
		}},
	}
}
