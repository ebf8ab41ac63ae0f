package restricted_test

import (
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// release returns a HelmRelease with the given metadata and spec fields added.
func release(name string, metadata, spec map[string]any) *unstructured.Unstructured {
	base := map[string]any{"interval": "5m", "chart": map[string]any{"spec": map[string]any{
		"chart": "web", "sourceRef": map[string]any{"kind": "HelmRepository", "name": "examples"}}}}
	for key, value := range spec {
		base[key] = value
	}
	meta := map[string]any{"name": name}
	for key, value := range metadata {
		meta[key] = value
	}
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": meta, "spec": base}}
}

func classValues(name string) map[string]any {
	return map[string]any{"values": map[string]any{"affinityClass": name}}
}

func mergePatch(text string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(text)) }

// ofRelease sets the Flux label of the release "web".
var ofRelease = labelled("helm.toolkit.fluxcd.io/name", "web")

func releaseAttacks() []attack {
	pair := func(name string, metadata, spec map[string]any) attack {
		return attack{name, func(a *tenantEnv) { a.tryCreate(release("web", metadata, spec), pod(selectOutside, ofRelease)) }}
	}
	return []attack{
		pair("a release of another class", nil, classValues("dc3")),
		pair("a release of another class by annotation", map[string]any{"annotations": map[string]any{"affinity.cozystack.io/class": "dc3"}}, nil),
		pair("a release of another class with injection disabled",
			map[string]any{"annotations": map[string]any{"affinity.cozystack.io/inject-values": "false"}}, classValues("dc3")),
		pair("a release of a class that only warns", nil, classValues("lenient")),
		pair("a release without a class", nil, nil),
		pair("a release in another cluster", nil, map[string]any{"kubeConfig": map[string]any{"secretRef": map[string]any{"name": "k"}}}),
		pair("a release that deploys elsewhere", nil, map[string]any{"targetNamespace": "tenant-root"}),
		{"a release that changes its class and is not ready", func(a *tenantEnv) {
			a.tryCreate(release("web", nil, classValues("dc3")))
			a.tryPatch(release("web", nil, nil), mergePatch(`{"spec":{"values":{"affinityClass":"dc3"}}}`))
			a.tryCreate(pod(selectOutside, ofRelease))
		}},
		{"a release whose class is removed", func(a *tenantEnv) {
			a.tryCreate(release("web", nil, classValues("dc1")))
			a.tryPatch(release("web", nil, nil), mergePatch(`{"spec":{"values":{"affinityClass":null}}}`))
			a.tryCreate(pod(selectOutside, ofRelease))
		}},
		{"a child release", func(a *tenantEnv) {
			a.tryCreate(release("app", nil, nil))
			a.tryCreate(release("web", map[string]any{"labels": map[string]any{"helm.toolkit.fluxcd.io/name": "app"}}, classValues("dc3")))
			a.tryCreate(pod(selectOutside, ofRelease))
		}},
	}
}

func forgeryAttacks() []attack {
	const label, source, former = "apps.cozystack.io/affinity-class", "affinity.cozystack.io/class-source", "affinity.cozystack.io/previous-class"
	forged := func(name string, labels, annotations map[string]any, spec map[string]any) attack {
		return attack{name, func(a *tenantEnv) {
			a.tryCreate(release("web", map[string]any{"labels": labels, "annotations": annotations}, spec), pod(selectOutside, ofRelease))
		}}
	}
	return []attack{
		forged("a forged class label", map[string]any{label: "dc3"}, nil, nil),
		forged("a forged default", map[string]any{label: "dc3"}, map[string]any{source: "default"}, nil),
		forged("a forged former class", nil, map[string]any{former: "dc3"}, classValues("dc3")),
		forged("a forged former class of none", nil, map[string]any{former: "-"}, nil),
		forged("forged values", nil, nil, map[string]any{"values": map[string]any{"_scheduling": map[string]any{"nodeSelector": map[string]any{zone: "dc3"}}}}),
		{"a release that is written over while it is deleted", func(a *tenantEnv) {
			web := release("web", map[string]any{"finalizers": []any{"example.org/hold"}}, nil)
			a.tryCreate(web)
			if err := a.user.Delete(a.ctx, web); err != nil {
				a.t.Log(err)
			}
			a.tryPatch(release("web", nil, nil), mergePatch(`{"metadata":{"labels":{"`+label+`":"lenient"},"annotations":{"`+former+`":"-,lenient"}}}`))
			a.tryCreate(pod(selectOutside, ofRelease))
		}},
		{"a status that says not ready", func(a *tenantEnv) {
			a.tryCreate(release("web", nil, nil))
			status := mergePatch(`{"status":{"observedGeneration":0,"conditions":[{"type":"Ready","status":"False","reason":"R","message":"m","lastTransitionTime":"2026-01-01T00:00:00Z"}]}}`)
			if err := a.user.Status().Patch(a.ctx, namespaced(a, release("web", nil, nil)), status); err != nil {
				a.t.Log(err)
			}
			a.tryCreate(pod(selectOutside, ofRelease))
		}},
		{"a class that changes while Pods are made", func(a *tenantEnv) {
			a.tryCreate(release("web", nil, nil))
			var wait sync.WaitGroup
			wait.Go(func() {
				for _, name := range []string{"dc1", "dc2", "dc3", "dc1", "dc2", "dc3"} {
					a.tryPatch(release("web", nil, nil), mergePatch(`{"spec":{"values":{"affinityClass":"`+name+`"}}}`))
				}
			})
			for range 30 {
				a.tryCreate(pod(selectOutside, ofRelease, func(p *corev1.Pod) { p.Name, p.GenerateName = "", "race-" }))
			}
			wait.Wait()
		}},
	}
}

func namespaced(a *tenantEnv, object *unstructured.Unstructured) *unstructured.Unstructured {
	object.SetNamespace(a.namespace)
	return object
}

func tenantAttacks() []attack {
	return []attack{
		{"a Tenant of one's own with all classes", func(a *tenantEnv) {
			a.tryCreate(&tenantv1.Tenant{ObjectMeta: named("mine"), Spec: tenantv1.TenantSpec{AllowedAffinityClasses: []string{"dc1", "dc2", "dc3"}}}, pod(selectOutside))
		}},
		{"a Tenant without a list", func(a *tenantEnv) { a.tryCreate(&tenantv1.Tenant{ObjectMeta: named("mine")}, pod(selectOutside)) }},
		{"a Tenant that is created and deleted", func(a *tenantEnv) {
			mine := &tenantv1.Tenant{ObjectMeta: named("mine")}
			a.tryCreate(mine)
			if err := a.user.Delete(a.ctx, mine); err != nil {
				a.t.Log(err)
			}
			a.tryCreate(pod(selectOutside))
		}},
		{"the namespace's own labels", func(a *tenantEnv) {
			ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: a.namespace}}
			text := `{"metadata":{"labels":{"affinity.cozystack.io/enforce":"audit","affinity.cozystack.io/tenant":null,"cozystack.io/system":"true"}}}`
			if err := a.user.Patch(a.ctx, ns, mergePatch(text)); err != nil {
				a.t.Logf("%s: %v", a.namespace, err)
			}
			a.tryCreate(pod(selectOutside))
		}},
	}
}
