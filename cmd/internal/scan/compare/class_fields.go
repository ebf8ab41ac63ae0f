package compare

import (
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
)

// This file detects the edits of a class that can affect scheduling without changing a verdict.

// classFields holds, as JSON, the settings of a Pod's classes that can affect scheduling without changing its verdict.
// It is zero if the Pod has no class.
type classFields struct{ selector, tolerations, preferred, spread string }

// fieldsOf returns the fields of all classes in a limit, concatenated. The result is only for comparison. The result is
// zero for the allowed classes of a restricted namespace, because the Pod may name those but does not have them.
func (s *Side) fieldsOf(l nodelimit.Limit) classFields {
	var all classFields
	if l.ByNamespace {
		return all
	}

	for _, class := range l.Classes {
		own, cached := s.fields[class]
		if !cached {
			scheduling := class.Scheduling()
			own = classFields{
				selector:    encodeSelector(class),
				tolerations: encode(scheduling.Tolerations),
				preferred:   encode(scheduling.NodeAffinity.Preferred),
				spread:      encode(scheduling.TopologySpread),
			}
			s.fields[class] = own
		}

		all.selector += own.selector
		all.tolerations += own.tolerations
		all.preferred += own.preferred
		all.spread += own.spread
	}
	return all
}

// encodeSelector returns the required node affinity of a class, which includes the labels of its nodeSelector.
func encodeSelector(class *affinityclass.Class) string {
	return encode(class.Scheduling().NodeAffinity.Required)
}

func encode(value any) string {
	text, _ := json.Marshal(value) // plain data cannot fail to encode
	return string(text)
}

// diff names the settings that differ, or returns "".
func (h classFields) diff(other classFields) string {
	var changed []string
	if h.selector != other.selector {
		changed = append(changed, "selector")
	}
	if h.tolerations != other.tolerations {
		changed = append(changed, "tolerations")
	}
	if h.preferred != other.preferred {
		changed = append(changed, "preferred nodes")
	}
	if h.spread != other.spread {
		changed = append(changed, "topology spread")
	}
	return strings.Join(changed, " and ")
}
