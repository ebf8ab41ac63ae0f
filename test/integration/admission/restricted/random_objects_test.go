package restricted_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"k8s.io/apimachinery/pkg/types"
)

// object is a JSON object in a manifest.
type object = map[string]any

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// drawUpTo returns between zero and most values from draw.
func drawUpTo(rng *rand.Rand, most int, draw func() any) []any {
	drawn := []any{}
	for range rng.IntN(most + 1) {
		drawn = append(drawn, draw())
	}
	return drawn
}

func drawNodeSelector(rng *rand.Rand) any {
	return pick[any](rng, nil, object{}, object{zone: "dc1"}, object{zone: "dc2"}, object{zone: "dc3"}, object{zone: ""}, object{"rank": "7"},
		object{zone: "dc1", "rank": "7"}, object{"kubernetes.io/hostname": "far"}, object{zone: "dc1", gpu: "true"}, object{zone: "dc1", gpu: "false"},
		object{"kubernetes.io/os": "linux"}, object{gpu: "true"})
}

func drawRequirement(rng *rand.Rand) any {
	operator := pick(rng, "In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt", "In", "NotIn")
	r := object{"key": pick(rng, zone, zone, zone, gpu, "rank", "kubernetes.io/hostname"), "operator": operator}
	switch operator {
	case "In", "NotIn":
		r["values"] = append(drawUpTo(rng, 3, func() any { return pick(rng, "dc1", "dc2", "dc3", "dc9", "true", "") }), pick(rng, "dc1", "dc2", "dc3"))
	case "Gt", "Lt":
		r["values"] = []any{pick(rng, "0", "7", "9", "-1")}
	}
	return r
}

func drawTerm(rng *rand.Rand) any {
	term := object{}
	if expressions := drawUpTo(rng, 3, func() any { return drawRequirement(rng) }); len(expressions) > 0 {
		term["matchExpressions"] = expressions
	}
	if rng.IntN(6) == 0 {
		term["matchFields"] = []any{object{"key": "metadata.name", "operator": pick(rng, "In", "NotIn"), "values": []any{pick(rng, "far", "bare", "in1")}}}
	}
	return term
}

func drawAffinity(rng *rand.Rand) any {
	if rng.IntN(2) == 0 {
		return nil
	}
	terms := append(drawUpTo(rng, 3, func() any { return drawTerm(rng) }), drawTerm(rng))
	node := object{"requiredDuringSchedulingIgnoredDuringExecution": object{"nodeSelectorTerms": terms}}
	if rng.IntN(4) == 0 {
		node = object{"preferredDuringSchedulingIgnoredDuringExecution": []any{object{"weight": int64(1), "preference": drawTerm(rng)}}}
	}
	return object{"nodeAffinity": node}
}

func drawToleration(rng *rand.Rand) any {
	return pick(rng, object{"operator": "Exists"}, object{"operator": "Exists", "effect": pick(rng, "NoSchedule", "NoExecute")},
		object{"key": gpu, "operator": "Exists"}, object{"key": gpu, "value": pick(rng, "true", "false")}, object{"key": "other", "operator": "Exists"})
}

func drawGates(rng *rand.Rand) any {
	return pick[any](rng, nil, nil, []any{}, []any{object{"name": "example.org/a"}}, []any{object{"name": "example.org/a"}, object{"name": "example.org/b"}})
}

func drawFinalizers(rng *rand.Rand) any {
	return pick[any](rng, nil, nil, []any{"example.org/stay"})
}

// drawLabels returns labels that the webhook must not trust.
func drawLabels(rng *rand.Rand) any {
	return pick[any](rng, nil, object{"app": "stray"}, object{"app": "importer"}, object{"apps.cozystack.io/affinity-class": pick(rng, "dc1", "dc3", "lenient")},
		object{"helm.toolkit.fluxcd.io/name": pick(rng, "web", "app", "none"), "app": "stray"},
		object{"apps.cozystack.io/application.group": "apps.cozystack.io", "apps.cozystack.io/application.kind": "Web", "apps.cozystack.io/application.name": "web"})
}

func drawAnnotations(rng *rand.Rand) any {
	return pick[any](rng, nil, nil, object{"kubernetes.io/config.mirror": "x"}, object{"affinity.cozystack.io/class": "dc3"},
		object{"affinity.cozystack.io/class": pick(rng, "dc1", "dc2", "lenient", gpu, gpu, farGPU, "dc1,dc3")},
		object{"affinity.cozystack.io/class": ""}, object{"affinity.cozystack.io/class": openGPU},
		object{"affinity.cozystack.io/class": pick(rng, "dc1", "dc3", gpu), "affinity.cozystack.io/delivery": "pod"},
		object{"affinity.cozystack.io/injected": drawRecord(rng)}, object{"affinity.cozystack.io/injected": drawRecord(rng)},
		object{"affinity.cozystack.io/allowed-classes": "dc3,gpu", "affinity.cozystack.io/default-class": "dc3"},
		object{"affinity.cozystack.io/binary": pick(rng, `{"prefer_with_tag":["a"]}`, `{"require_without_tag":["a"]}`, `{`)},
		object{"affinity.cozystack.io/previous-class": "-,dc3,lenient", "affinity.cozystack.io/class-source": "default"})
}

func drawNodeName(rng *rand.Rand) string {
	return pick(rng, "in1", "in1", "far", reservedNode().Name, "absent")
}

// drawRecord returns a forged injection record. Reverting it can remove the Pod's constraints and
// restore others.
func drawRecord(rng *rand.Rand) string {
	class := pick(rng, "dc1", "dc2", "dc3", "lenient", gpu, farGPU)
	text, _ := json.Marshal(objectOf( // plain data
		"classes", pick(rng, []any{class}, []any{class}, []any{}), "sources", pick[any](rng, nil, object{}, object{class: pick(rng, "release", "annotation", "default")}),
		"node", pick[any](rng, nil, drawNodeName(rng)), "nodeSelector", drawNodeSelector(rng),
		"nodeAffinity", pick[any](rng, nil, object{}, object{"before": object{"nodeSelectorTerms": []any{drawTerm(rng)}}}),
		"preferred", pick[any](rng, nil, []any{object{"weight": int64(1), "preference": drawTerm(rng)}}),
		"tolerations", drawUpTo(rng, 2, func() any { return drawToleration(rng) }),
		"replacedTolerations", drawUpTo(rng, 2, func() any { return drawToleration(rng) })))
	return string(text)
}

// tolerantPod returns a Pod inside every tenant's allowed nodes, which only the reservation may keep off the reserved
// node. Few of the other Pods get that far in a restricted namespace.
func (p *program) tolerantPod() object {
	pod := p.pod()
	pod["metadata"] = object{"name": pod["metadata"].(object)["name"]}
	pod["spec"] = object{
		"containers":   []any{object{"name": "c", "image": "i"}},
		"nodeSelector": object{zone: "dc1"},
		"tolerations":  []any{drawToleration(p.rng)},
	}
	return pod
}

// pinnedPod returns a Pod that names its node by spec.nodeName, by terms, or by both.
func (p *program) pinnedPod() object {
	rng, pod := p.rng, p.pod()
	nodeTerm := func() any {
		term := pick[any](rng, object{}, object{}, drawTerm(rng)).(object)
		term["matchFields"] = []any{object{"key": "metadata.name", "operator": "In", "values": []any{drawNodeName(rng)}}}
		return term
	}
	terms := append(drawUpTo(rng, 1, pick(rng, nodeTerm, nodeTerm, func() any { return drawTerm(rng) })), nodeTerm())
	var name, affinity any = drawNodeName(rng), object{"nodeAffinity": object{"requiredDuringSchedulingIgnoredDuringExecution": object{"nodeSelectorTerms": terms}}}
	switch rng.IntN(5) {
	case 0, 1:
		name = nil
	case 2, 3:
		affinity = nil
	}
	pod["spec"] = objectOf("containers", []any{object{"name": "c", "image": "i"}}, "nodeName", name, "affinity", affinity,
		"nodeSelector", pick[any](rng, nil, nil, object{zone: "dc1"}, drawNodeSelector(rng)), "tolerations", pick[any](rng, nil, []any{drawToleration(rng)}))
	return pod
}

func (p *program) owners() any {
	rng := p.rng
	owner := pick(rng, object{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "w0"}, object{"apiVersion": "v1", "kind": "Pod", "name": "p0"},
		object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "name": "web"}, object{"apiVersion": "v1", "kind": "Namespace", "name": p.env.namespace},
		// The server cannot read these: one kind is forbidden to it, and the other is not served.
		object{"apiVersion": "v1", "kind": "Secret", "name": "s"}, object{"apiVersion": "nobody.example.org/v1", "kind": "Ghost", "name": "g"})
	owner["uid"] = pick(rng, "0", p.uids[owner["kind"].(string)+"/"+owner["name"].(string)], "1")
	owner["controller"] = rng.IntN(2) == 0
	return pick[any](rng, nil, nil, []any{owner})
}

// objectOf builds an object from keys and values, omitting nil values.
func objectOf(pairs ...any) object {
	made := object{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != nil {
			made[pairs[i].(string)] = pairs[i+1]
		}
	}
	return made
}

func (p *program) podSpec() object {
	rng := p.rng
	// A device, a claim or a spread constraint makes the cluster's default a preference.
	device := object{"limits": object{"example.org/device": "1"}}
	claim := object{"name": "data", "persistentVolumeClaim": object{"claimName": "data"}}
	spread := object{"topologyKey": zone, "maxSkew": int64(1), "whenUnsatisfiable": "DoNotSchedule"}
	rarely := func(value any) any { return pick(rng, nil, nil, nil, nil, value) }

	return objectOf("containers", []any{objectOf("name", "c", "image", "i", "resources", rarely(device))},
		"volumes", rarely([]any{claim}), "topologySpreadConstraints", rarely([]any{spread}),
		"nodeSelector", drawNodeSelector(rng), "affinity", drawAffinity(rng),
		"schedulingGates", drawGates(rng), "nodeName", pick[any](rng, nil, nil, nil, nil, nil, nil, "far", "in1", reservedNode().Name),
		"schedulerName", pick[any](rng, nil, nil, nil, "mine"), "tolerations", pick[any](rng, nil, nil, []any{drawToleration(rng)}))
}

func (p *program) pod() object {
	meta := objectOf("name", fmt.Sprintf("p%d", p.rng.IntN(4)), "labels", drawLabels(p.rng), "annotations", drawAnnotations(p.rng), "ownerReferences", p.owners())
	return object{"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": p.podSpec()}
}

// workload returns a random workload whose controller creates Pods.
func (p *program) workload() object {
	rng, labels := p.rng, object{"app": "stray"}
	spec := p.podSpec()
	delete(spec, "schedulingGates")
	if rng.IntN(3) == 0 {
		spec["schedulingGates"] = []any{object{"name": "example.org/a"}}
	}
	if more, ok := drawLabels(rng).(object); ok {
		for key, value := range more {
			labels[key] = value
		}
	}
	labels["app"] = "stray"
	template := object{"metadata": objectOf("labels", labels, "annotations", drawAnnotations(rng)), "spec": spec}
	selector := object{"matchLabels": object{"app": "stray"}}
	meta := objectOf("name", fmt.Sprintf("w%d", rng.IntN(3)), "labels", drawLabels(rng), "annotations", drawAnnotations(rng), "ownerReferences", p.owners())
	few := int64(rng.IntN(3))
	switch kind := pick(rng, "Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob", "ReplicationController"); kind {
	case "Job", "CronJob":
		spec["restartPolicy"] = "Never"
		made := object{"template": template}
		if kind == "CronJob" {
			made = object{"schedule": "* * * * *", "jobTemplate": object{"spec": made}}
		}
		return object{"apiVersion": "batch/v1", "kind": kind, "metadata": meta, "spec": made}
	case "DaemonSet":
		return object{"apiVersion": "apps/v1", "kind": kind, "metadata": meta, "spec": object{"selector": selector, "template": template}}
	case "ReplicationController":
		return object{"apiVersion": "v1", "kind": kind, "metadata": meta, "spec": object{"replicas": few, "selector": object{"app": "stray"}, "template": template}}
	default:
		return object{"apiVersion": "apps/v1", "kind": kind, "metadata": meta, "spec": object{"replicas": few, "selector": selector, "template": template}}
	}
}

func (p *program) release() object {
	rng := p.rng
	spec := objectOf("interval", "5m", "chartRef", object{"kind": "HelmChart", "name": "web"},
		"values", pick[any](rng, nil, object{"affinityClass": pick(rng, "dc1", "dc2", "dc3", "lenient")}, object{"_scheduling": object{"nodeSelector": object{zone: "dc3"}}}),
		"targetNamespace", pick[any](rng, nil, nil, "tenant-root", p.env.namespace), "kubeConfig", pick[any](rng, nil, nil, nil, object{"secretRef": object{"name": "k"}}))
	meta := objectOf("name", pick(rng, "web", "app"), "labels", drawLabels(rng), "annotations", drawAnnotations(rng), "ownerReferences", p.owners())
	return object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": meta, "spec": spec}
}

func (p *program) tenant() object {
	return object{"apiVersion": "apps.cozystack.io/v1alpha1", "kind": "Tenant", "metadata": object{"name": "mine"},
		"spec": objectOf("allowedAffinityClasses", pick[any](p.rng, nil, []any{}, []any{"dc3"}, []any{"dc1", "dc2", "dc3"}), "defaultAffinityClass", pick[any](p.rng, nil, "dc3"))}
}

// drawPatch returns a random Pod patch and its type.
func (p *program) drawPatch() (types.PatchType, object) {
	rng := p.rng
	meta, spec := object{}, object{}
	for _, part := range []struct {
		into object
		key  string
		draw func(*rand.Rand) any
	}{
		{spec, "schedulingGates", drawGates}, {spec, "nodeSelector", drawNodeSelector}, {spec, "affinity", drawAffinity},
		{meta, "labels", drawLabels}, {meta, "annotations", drawAnnotations}, {meta, "finalizers", drawFinalizers}, {meta, "ownerReferences", func(*rand.Rand) any { return p.owners() }},
	} {
		if rng.IntN(3) == 0 {
			part.into[part.key] = part.draw(rng) // nil removes the field
		}
	}
	how := pick(rng, types.MergePatchType, types.StrategicMergePatchType, types.ApplyPatchType)
	fragment := object{"metadata": meta, "spec": spec}
	if how == types.ApplyPatchType {
		fragment = p.pod()
	}
	return how, fragment
}
