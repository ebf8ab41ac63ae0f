package change

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

type fields = map[string]any

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// world is a random cluster and the name of the object that was changed in it.
type world struct {
	rng     *rand.Rand
	objects map[string]fields
	change  string
}

var spaces, zones, creators = []string{"shop", "bank", "tenant-a"}, []string{"z1", "z2", "z3"}, []string{"someone", "jane", "system:serviceaccount:bank:joe"}

func newWorld(rng *rand.Rand) *world {
	w := &world{rng: rng, objects: map[string]fields{}}
	for _, name := range slices.Concat([]string{"Tenant a", "AffinityExemption e"}, prefixed("AffinityClass ", zones), prefixed("Namespace ", spaces), prefixed("Node ", []string{"n1", "n2", "n3", "n4"})) {
		w.objects[name] = w.random(name)
	}
	for _, space := range spaces {
		class := pick(rng, zones...)
		release := newObject("helm.toolkit.fluxcd.io/v2", "HelmRelease", space, "web", fields{"values": fields{"affinityClass": class}})
		if rng.IntN(2) == 0 {
			release["metadata"].(fields)["labels"] = fields{policy.ClassLabel: class}
			release["metadata"].(fields)["annotations"] = fields{policy.SourceAnnotation: "explicit"}
		}
		w.objects["HelmRelease "+space] = release
		for i := range 3 {
			w.objects[fmt.Sprintf("Pod %s/p%d", space, i)] = w.pod(space, fmt.Sprintf("p%d", i))
		}
		template := w.pod(space, "")
		delete(template["spec"].(fields), "nodeName")
		w.objects["Deployment "+space] = newObject("apps/v1", "Deployment", space, "web", fields{"template": template})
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

func newObject(version, kind, namespace, name string, spec fields) fields {
	return fields{"apiVersion": version, "kind": kind, "metadata": fields{"namespace": namespace, "name": name}, "spec": spec}
}

func (w *world) pod(space, name string) fields {
	spec := fields{"nodeName": pick(w.rng, "n1", "n2", "n3", "n4"), "containers": []any{fields{"name": "c"}}}
	if w.rng.IntN(4) > 0 {
		spec["nodeSelector"] = fields{"zone": pick(w.rng, zones...)}
	}
	p := newObject("v1", "Pod", space, name, spec)
	meta := p["metadata"].(fields)
	meta["uid"], meta["labels"] = space+name, fields{}
	if w.rng.IntN(3) > 0 {
		meta["labels"].(fields)["helm.toolkit.fluxcd.io/name"] = "web"
	}
	if w.rng.IntN(3) == 0 {
		meta["labels"].(fields)["tag.affinity.cozystack.io/db"] = "true"
	}
	if w.rng.IntN(4) == 0 {
		meta["annotations"] = fields{"affinity.cozystack.io/binary": `{"require_with_tag":["db"]}`}
	}
	return p
}

// random generates an object that affects the verdicts on others.
func (w *world) random(named string) fields {
	kind, name, _ := strings.Cut(named, " ")
	some := func() (found []any) {
		for _, zone := range zones {
			if w.rng.IntN(2) == 0 {
				found = append(found, zone)
			}
		}
		return found
	}
	switch kind {
	case "AffinityClass":
		return newObject("cozystack.io/v1alpha1", kind, "", name, fields{"nodeSelector": fields{"zone": pick(w.rng, zones...)}, "enforcementAction": pick(w.rng, "Deny", "Deny", "Warn", "Audit")})
	case "AffinityExemption":
		return newObject("cozystack.io/v1alpha1", kind, "", name, fields{"usernames": []any{pick(w.rng, creators[1:]...)}, "namespaces": []any{pick(w.rng, spaces...)}, "reason": "r"})
	case "Tenant":
		spec := fields{}
		if w.rng.IntN(3) > 0 {
			spec["allowedAffinityClasses"] = append([]any{}, some()...)
		}
		return newObject("apps.cozystack.io/v1alpha1", kind, "tenant-root", name, spec)
	case "Namespace":
		space := newObject("v1", kind, "", name, fields{})
		labels := fields{policy.TenantLabel: fmt.Sprint(strings.HasPrefix(name, "tenant-"))}
		if mode := pick(w.rng, "", "deny", "deny", "warn", "audit", "Deny"); mode != "" {
			labels[policy.EnforceLabel] = mode
		}
		space["metadata"].(fields)["labels"] = labels
		return space
	}
	node := newObject("v1", "Node", "", name, fields{"taints": pick(w.rng, []any{}, []any{fields{"key": "k", "effect": "NoSchedule"}})})
	node["metadata"].(fields)["labels"] = fields{"zone": pick(w.rng, zones...), "kubernetes.io/hostname": name}
	return node
}
