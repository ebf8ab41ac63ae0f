package affinityclass

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// InvalidLabel describes the first key or value in the nodeSelector or the required node affinity that
// is not a valid label, with its field path. It returns nil if there is none.
//
// An invalid requirement matches no node, so it never violates a class. In a file it is usually a
// placeholder such as ${ZONE}, and the Pod that is finally created may well violate the class. Check
// for it before trusting a verdict on input that has not passed the API server.
func (c Constraints) InvalidLabel() *Violation {
	for _, key := range slices.Sorted(maps.Keys(c.NodeSelector)) {
		if invalid := invalidRequirement(NodeSelectorField, key, c.NodeSelector[key]); invalid != nil {
			return invalid
		}
	}

	required := c.RequiredNodeAffinity()
	if required == nil {
		return nil
	}
	for _, term := range required.NodeSelectorTerms {
		for _, r := range term.MatchExpressions {
			if invalid := invalidRequirement(NodeAffinityField, r.Key, r.Values...); invalid != nil && !isUnknownExpression(r) {
				return invalid
			}
		}
		for _, r := range term.MatchFields {
			for _, name := range r.Values {
				if len(validation.IsDNS1123Subdomain(name)) > 0 && !isUnknownField(r) {
					return invalidText(NodeAffinityField, r.Key, name, "node name")
				}
			}
		}
	}
	return nil
}

// InvalidToleration is like Constraints.InvalidLabel for the keys and values of tolerations.
func InvalidToleration(tolerations []corev1.Toleration) *Violation {
	for i, toleration := range tolerations {
		if toleration.Key == "" { // it tolerates every key
			continue
		}
		if invalid := invalidRequirement(fmt.Sprintf("spec.tolerations[%d]", i), toleration.Key, toleration.Value); invalid != nil {
			return invalid
		}
	}
	return nil
}

func invalidRequirement(field, key string, values ...string) *Violation {
	if len(validation.IsQualifiedName(key)) > 0 {
		return invalidText(field, key, key, "label key")
	}
	for _, value := range values {
		if len(validation.IsValidLabelValue(value)) > 0 {
			return invalidText(field, key, value, "value for the label "+key)
		}
	}
	return nil
}

func invalidText(field, key, text, what string) *Violation {
	const maxQuoted = 100
	key = bounded.Shorten(key, maxQuoted)
	text = bounded.Shorten(text, maxQuoted)

	message := fmt.Sprintf("%q is not a valid %s", text, what)
	if strings.ContainsAny(text, "${") {
		message += "; substitute variables first, for example with flux envsubst"
	}
	return &Violation{Field: field, Key: key, Got: text, Message: message}
}
