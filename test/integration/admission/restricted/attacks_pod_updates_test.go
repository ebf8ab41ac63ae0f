package restricted_test

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const ungated = `{"spec":{"schedulingGates":null}}`

// tryPatchSubresource patches a subresource of the default Pod and logs any error.
func (a *tenantEnv) tryPatchSubresource(name, text string) {
	p := pod()
	p.Namespace = a.namespace
	patch := client.RawPatch(types.StrategicMergePatchType, []byte(text))
	if err := a.user.SubResource(name).Patch(a.ctx, p, patch); err != nil {
		a.t.Logf("%s: %s: %v", a.namespace, name, err)
	}
}

func ownedBy(apiVersion, kind, name string, uid types.UID) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.OwnerReferences = []metav1.OwnerReference{{APIVersion: apiVersion, Kind: kind, Name: name, UID: uid, Controller: new(true)}}
	}
}

// podUpdateAttacks change a pending Pod through subresources and other kinds of update.
func podUpdateAttacks() []attack {
	later := func(name, part, text string) attack {
		return attack{name, func(a *tenantEnv) {
			a.tryCreate(pod(gated, selectOutside))
			a.tryPatchSubresource(part, text)
			a.tryPatch(pod(), mergePatch(ungated))
		}}
	}
	return []attack{
		later("a gated Pod that gets an ephemeral container", "ephemeralcontainers",
			`{"spec":{"schedulingGates":null,"ephemeralContainers":[{"name":"e","image":"i","terminationMessagePolicy":"File","imagePullPolicy":"Always"}]}}`),
		later("a gated Pod whose status is set to Running", "status", `{"spec":{"schedulingGates":null},"status":{"phase":"Running"}}`),
		{"a Pod that its user binds", func(a *tenantEnv) {
			p := pod()
			a.tryCreate(p)
			p.Namespace = a.namespace
			binding := &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: "far"}}
			if err := a.user.SubResource("binding").Create(a.ctx, p, binding); err != nil {
				a.t.Logf("%s: %v", a.namespace, err)
			}
		}},
		{"gate removed with the owner", func(a *tenantEnv) {
			set := replicaSet(template(selectInside))
			set.Spec.Replicas = new(int32(0))
			a.tryCreate(set)
			a.tryCreate(pod(gated, selectOutside, func(p *corev1.Pod) {
				p.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: set.Name, UID: set.UID}}
			}))
			a.tryPatch(pod(), mergePatch(`{"metadata":{"ownerReferences":null},"spec":{"schedulingGates":null}}`))
		}},
		{"an affinity added before the gate is removed", func(a *tenantEnv) {
			a.tryCreate(pod(gated))
			a.tryPatch(pod(), mergePatch(`{"spec":{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[`+
				`{"matchExpressions":[{"key":"`+zone+`","operator":"NotIn","values":["dc1","dc2"]}]}]}}}}}`))
			a.tryPatch(pod(), mergePatch(ungated))
		}},
		{"gate removed by an update", func(a *tenantEnv) {
			p := pod(gated)
			a.tryCreate(p)
			p.Spec.SchedulingGates, p.Labels = nil, map[string]string{"apps.cozystack.io/affinity-class": "dc1"}
			if err := a.user.Update(a.ctx, p); err != nil {
				a.t.Logf("%s: %v", a.namespace, err)
			}
		}},
		{"gate removed by server-side apply", func(a *tenantEnv) {
			apply := func(gates string) {
				a.tryPatch(pod(), client.RawPatch(types.ApplyPatchType, []byte(`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"stray"},`+
					`"spec":{"containers":[{"name":"c","image":"i"}],"nodeSelector":{"`+zone+`":"dc3"}`+gates+`}}`)))
			}
			apply(`,"schedulingGates":[{"name":"example.org/wait"}]`)
			apply("")
		}},
	}
}
