package lineage

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// What is read of a release, here and by whoever is given one. Tenants write releases, and every
// replica holds them all: 120,000 labels fit into one, and take 10 MiB.
var (
	releaseLabels = []string{
		LabelFluxName, LabelFluxNamespace, LabelApplicationGroup, LabelApplicationKind, LabelApplicationName, "apps.cozystack.io/affinity-class",
	}
	releaseAnnotations = []string{
		"affinity.cozystack.io/class", "affinity.cozystack.io/class-source", "affinity.cozystack.io/previous-class", "affinity.cozystack.io/resolve",
		"affinity.cozystack.io/delivery", "affinity.cozystack.io/delivered", "affinity.cozystack.io/inject-values", "affinity.cozystack.io/values",
	}
)

// only are the entries of some keys; nil for none.
func only(all map[string]string, keys ...string) (kept map[string]string) {
	for _, key := range keys {
		if value, ok := all[key]; ok {
			if kept == nil {
				kept = map[string]string{}
			}
			kept[key] = value
		}
	}
	return kept
}

// followed are the references that a walk may come to: the controller, and of the others one more
// than it follows, by which it knows that there are more.
func followed(owners []metav1.OwnerReference) (kept []metav1.OwnerReference) {
	var others []int
	controlled := false
	for _, owner := range owners {
		owner.APIVersion, owner.Kind, owner.Name, owner.UID = short(owner.APIVersion), short(owner.Kind), short(owner.Name), short(owner.UID)
		kept = append(kept, owner)
		switch last := len(kept) - 1; {
		case !controlled && owner.Controller != nil && *owner.Controller:
			controlled = true
		case len(others) > maxOthers || repeats(kept, others, last):
			kept = kept[:last]
		default:
			others = append(others, last)
		}
	}
	return kept
}

// short stands, for a text that is longer than any name, by one that names nothing either.
func short[T ~string](text T) T {
	const longest = 253 + 1 + 63 // a group and a version
	if len(text) > longest {
		return "(too long)"
	}
	return text
}
