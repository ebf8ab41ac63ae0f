package fence_test

import (
	"fmt"
	"math/rand/v2"

	"k8s.io/apimachinery/pkg/types"
)

// object is a part of a manifest.
type object = map[string]any

func pick[T any](dice *rand.Rand, from ...T) T { return from[dice.IntN(len(from))] }

// some draws up to so many.
func some(dice *rand.Rand, most int, draw func() any) []any {
	drawn := []any{}
	for range dice.IntN(most + 1) {
		drawn = append(drawn, draw())
	}
	return drawn
}

func drawPairs(dice *rand.Rand) any {
	return pick[any](dice, nil, object{}, object{zone: "dc1"}, object{zone: "dc2"}, object{zone: "dc3"}, object{zone: ""}, object{"rank": "7"},
		object{zone: "dc1", "rank": "7"}, object{"kubernetes.io/hostname": "far"})
}

func drawRequirement(dice *rand.Rand) any {
	operator := pick(dice, "In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt", "In", "NotIn")
	r := object{"key": pick(dice, zone, zone, zone, "rank", "kubernetes.io/hostname"), "operator": operator}
	switch operator {
	case "In", "NotIn":
		r["values"] = append(some(dice, 3, func() any { return pick(dice, "dc1", "dc2", "dc3", "dc9", "") }), pick(dice, "dc1", "dc2", "dc3"))
	case "Gt", "Lt":
		r["values"] = []any{pick(dice, "0", "7", "9", "-1")}
	}
	return r
}

func drawTerm(dice *rand.Rand) any {
	term := object{}
	if expressions := some(dice, 3, func() any { return drawRequirement(dice) }); len(expressions) > 0 {
		term["matchExpressions"] = expressions
	}
	if dice.IntN(6) == 0 {
		term["matchFields"] = []any{object{"key": "metadata.name", "operator": pick(dice, "In", "NotIn"), "values": []any{pick(dice, "far", "bare", "in1")}}}
	}
	return term
}

func drawAffinity(dice *rand.Rand) any {
	if dice.IntN(2) == 0 {
		return nil
	}
	terms := append(some(dice, 3, func() any { return drawTerm(dice) }), drawTerm(dice))
	node := object{"requiredDuringSchedulingIgnoredDuringExecution": object{"nodeSelectorTerms": terms}}
	if dice.IntN(4) == 0 {
		node = object{"preferredDuringSchedulingIgnoredDuringExecution": []any{object{"weight": int64(1), "preference": drawTerm(dice)}}}
	}
	return object{"nodeAffinity": node}
}

func drawGates(dice *rand.Rand) any {
	return pick[any](dice, nil, nil, []any{}, []any{object{"name": "example.org/a"}}, []any{object{"name": "example.org/a"}, object{"name": "example.org/b"}})
}

func drawFinalizers(dice *rand.Rand) any {
	return pick[any](dice, nil, nil, []any{"example.org/stay"})
}

// drawLabels are those that somebody might take for evidence.
func drawLabels(dice *rand.Rand) any {
	return pick[any](dice, nil, object{"app": "stray"}, object{"app": "importer"}, object{"apps.cozystack.io/affinity-class": pick(dice, "dc1", "dc3", "lenient")},
		object{"helm.toolkit.fluxcd.io/name": pick(dice, "web", "app", "none"), "app": "stray"},
		object{"apps.cozystack.io/application.group": "apps.cozystack.io", "apps.cozystack.io/application.kind": "Web", "apps.cozystack.io/application.name": "web"})
}

func drawNotes(dice *rand.Rand) any {
	return pick[any](dice, nil, nil, object{"kubernetes.io/config.mirror": "x"}, object{"affinity.cozystack.io/class": "dc3"},
		object{"affinity.cozystack.io/binary": pick(dice, `{"prefer_with_tag":["a"]}`, `{"require_without_tag":["a"]}`, `{`)},
		object{"affinity.cozystack.io/previous-class": "-,dc3,lenient", "affinity.cozystack.io/class-source": "default"})
}

func (p *program) owners() any {
	dice := p.dice
	owner := pick(dice, object{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "w0"}, object{"apiVersion": "v1", "kind": "Pod", "name": "p0"},
		object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "name": "web"}, object{"apiVersion": "v1", "kind": "Namespace", "name": p.arena.namespace},
		// The server cannot read these: one kind is forbidden to it, and the other is not served.
		object{"apiVersion": "v1", "kind": "Secret", "name": "s"}, object{"apiVersion": "nobody.example.org/v1", "kind": "Ghost", "name": "g"})
	owner["uid"] = pick(dice, "0", p.uids[owner["kind"].(string)+"/"+owner["name"].(string)], "1")
	owner["controller"] = dice.IntN(2) == 0
	return pick[any](dice, nil, nil, []any{owner})
}

// set leaves out what is nil.
func set(pairs ...any) object {
	made := object{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != nil {
			made[pairs[i].(string)] = pairs[i+1]
		}
	}
	return made
}

func (p *program) podSpec() object {
	dice := p.dice
	return set("containers", []any{object{"name": "c", "image": "i"}}, "nodeSelector", drawPairs(dice), "affinity", drawAffinity(dice),
		"schedulingGates", drawGates(dice), "nodeName", pick[any](dice, nil, nil, nil, nil, nil, "far", "in1"),
		"schedulerName", pick[any](dice, nil, nil, nil, "mine"), "tolerations", pick[any](dice, nil, []any{object{"operator": "Exists"}}))
}

func (p *program) pod() object {
	meta := set("name", fmt.Sprintf("p%d", p.dice.IntN(4)), "labels", drawLabels(p.dice), "annotations", drawNotes(p.dice), "ownerReferences", p.owners())
	return object{"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": p.podSpec()}
}

// workload is one whose controller makes Pods.
func (p *program) workload() object {
	dice, labels := p.dice, object{"app": "stray"}
	spec := p.podSpec()
	delete(spec, "schedulingGates")
	if dice.IntN(3) == 0 {
		spec["schedulingGates"] = []any{object{"name": "example.org/a"}}
	}
	if more, ok := drawLabels(dice).(object); ok {
		for key, value := range more {
			labels[key] = value
		}
	}
	labels["app"] = "stray"
	template := object{"metadata": set("labels", labels, "annotations", drawNotes(dice)), "spec": spec}
	selector := object{"matchLabels": object{"app": "stray"}}
	meta := set("name", fmt.Sprintf("w%d", dice.IntN(3)), "labels", drawLabels(dice), "ownerReferences", p.owners())
	few := int64(dice.IntN(3))
	switch kind := pick(dice, "Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob", "ReplicationController"); kind {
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
	dice := p.dice
	spec := set("interval", "5m", "chartRef", object{"kind": "HelmChart", "name": "web"},
		"values", pick[any](dice, nil, object{"affinityClass": pick(dice, "dc1", "dc2", "dc3", "lenient")}, object{"_scheduling": object{"nodeSelector": object{zone: "dc3"}}}),
		"targetNamespace", pick[any](dice, nil, nil, "tenant-root", p.arena.namespace), "kubeConfig", pick[any](dice, nil, nil, nil, object{"secretRef": object{"name": "k"}}))
	meta := set("name", pick(dice, "web", "app"), "labels", drawLabels(dice), "annotations", drawNotes(dice), "ownerReferences", p.owners())
	return object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": meta, "spec": spec}
}

func (p *program) tenant() object {
	return object{"apiVersion": "apps.cozystack.io/v1alpha1", "kind": "Tenant", "metadata": object{"name": "mine"},
		"spec": set("allowedAffinityClasses", pick[any](p.dice, nil, []any{}, []any{"dc3"}, []any{"dc1", "dc2", "dc3"}), "defaultAffinityClass", pick[any](p.dice, nil, "dc3"))}
}

// change is a fragment of a Pod, and how it is sent.
func (p *program) change() (types.PatchType, object) {
	dice := p.dice
	meta, spec := object{}, object{}
	for _, part := range []struct {
		into object
		key  string
		draw func(*rand.Rand) any
	}{
		{spec, "schedulingGates", drawGates}, {spec, "nodeSelector", drawPairs}, {spec, "affinity", drawAffinity},
		{meta, "labels", drawLabels}, {meta, "annotations", drawNotes}, {meta, "finalizers", drawFinalizers}, {meta, "ownerReferences", func(*rand.Rand) any { return p.owners() }},
	} {
		if dice.IntN(3) == 0 {
			part.into[part.key] = part.draw(dice) // nil takes it away
		}
	}
	how := pick(dice, types.MergePatchType, types.StrategicMergePatchType, types.ApplyPatchType)
	fragment := object{"metadata": meta, "spec": spec}
	if how == types.ApplyPatchType {
		fragment = p.pod()
	}
	return how, fragment
}
