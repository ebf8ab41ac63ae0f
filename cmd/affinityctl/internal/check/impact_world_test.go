package check_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

type fields = map[string]any

func pick[T any](dice *rand.Rand, from ...T) T { return from[dice.IntN(len(from))] }

// world is a random cluster, and one change of it.
type world struct {
	dice    *rand.Rand
	objects map[string]fields
	change  string
}

var spaces, zones, creators = []string{"shop", "bank", "tenant-a"}, []string{"z1", "z2", "z3"}, []string{"someone", "jane", "system:serviceaccount:bank:joe"}

func newWorld(dice *rand.Rand) *world {
	w := &world{dice: dice, objects: map[string]fields{}}
	for _, name := range slices.Concat([]string{"Tenant a", "AffinityExemption e"}, prefixed("AffinityClass ", zones), prefixed("Namespace ", spaces), prefixed("Node ", []string{"n1", "n2", "n3", "n4"})) {
		w.objects[name] = w.random(name)
	}
	for _, space := range spaces {
		class := pick(dice, zones...)
		release := made("helm.toolkit.fluxcd.io/v2", "HelmRelease", space, "web", fields{"values": fields{"affinityClass": class}})
		if dice.IntN(2) == 0 {
			release["metadata"].(fields)["labels"] = fields{policy.ClassLabel: class}
			release["metadata"].(fields)["annotations"] = fields{policy.SourceAnnotation: "explicit"}
		}
		w.objects["HelmRelease "+space] = release
		for i := range 3 {
			w.objects[fmt.Sprintf("Pod %s/p%d", space, i)] = w.pod(space, fmt.Sprintf("p%d", i))
		}
		template := w.pod(space, "")
		delete(template["spec"].(fields), "nodeName")
		w.objects["Deployment "+space] = made("apps/v1", "Deployment", space, "web", fields{"template": template})
		w.objects["Deployment "+space]["metadata"].(fields)["labels"] = fields{"helm.toolkit.fluxcd.io/name": "web"}
	}
	return w
}

func prefixed(kind string, names []string) (all []string) {
	for _, name := range names {
		all = append(all, kind+name)
	}
	return all
}

func made(version, kind, namespace, name string, spec fields) fields {
	return fields{"apiVersion": version, "kind": kind, "metadata": fields{"namespace": namespace, "name": name}, "spec": spec}
}

func (w *world) pod(space, name string) fields {
	spec := fields{"nodeName": pick(w.dice, "n1", "n2", "n3", "n4"), "containers": []any{fields{"name": "c"}}}
	if w.dice.IntN(4) > 0 {
		spec["nodeSelector"] = fields{"zone": pick(w.dice, zones...)}
	}
	p := made("v1", "Pod", space, name, spec)
	meta := p["metadata"].(fields)
	meta["uid"], meta["labels"] = space+name, fields{}
	if w.dice.IntN(3) > 0 {
		meta["labels"].(fields)["helm.toolkit.fluxcd.io/name"] = "web"
	}
	if w.dice.IntN(3) == 0 {
		meta["labels"].(fields)["tag.affinity.cozystack.io/db"] = "true"
	}
	if w.dice.IntN(4) == 0 {
		meta["annotations"] = fields{"affinity.cozystack.io/binary": `{"require_with_tag":["db"]}`}
	}
	return p
}

// random makes an object that decides about others.
func (w *world) random(named string) fields {
	kind, name, _ := strings.Cut(named, " ")
	some := func() (found []any) {
		for _, zone := range zones {
			if w.dice.IntN(2) == 0 {
				found = append(found, zone)
			}
		}
		return found
	}
	switch kind {
	case "AffinityClass":
		return made("cozystack.io/v1alpha1", kind, "", name, fields{"nodeSelector": fields{"zone": pick(w.dice, zones...)}, "enforcementAction": pick(w.dice, "Deny", "Deny", "Warn", "Audit")})
	case "AffinityExemption":
		return made("cozystack.io/v1alpha1", kind, "", name, fields{"usernames": []any{pick(w.dice, creators[1:]...)}, "namespaces": []any{pick(w.dice, spaces...)}, "reason": "r"})
	case "Tenant":
		spec := fields{}
		if w.dice.IntN(3) > 0 {
			spec["allowedAffinityClasses"] = append([]any{}, some()...)
		}
		return made("apps.cozystack.io/v1alpha1", kind, "tenant-root", name, spec)
	case "Namespace":
		space := made("v1", kind, "", name, fields{})
		labels := fields{policy.TenantLabel: fmt.Sprint(strings.HasPrefix(name, "tenant-"))}
		if mode := pick(w.dice, "", "deny", "deny", "warn", "audit", "Deny"); mode != "" {
			labels[policy.EnforceLabel] = mode
		}
		space["metadata"].(fields)["labels"] = labels
		return space
	}
	node := made("v1", "Node", "", name, fields{"taints": pick(w.dice, []any{}, []any{fields{"key": "k", "effect": "NoSchedule"}})})
	node["metadata"].(fields)["labels"] = fields{"zone": pick(w.dice, zones...), "kubernetes.io/hostname": name}
	return node
}
