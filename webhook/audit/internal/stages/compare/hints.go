package compare

import (
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
)

// This file predicts the effects of a class on scheduling that no verdict shows.

// classHints holds, as JSON, the settings of a Pod's classes that are outside the contract. It is zero
// if the Pod has no class.
type classHints struct{ tolerations, preferred, spread string }

func (s *Side) hintsOf(l nodelimit.Limit) (hints classHints) {
	if l.Fence {
		return hints
	}
	encode := func(value any) string {
		text, _ := json.Marshal(value) // plain data
		return string(text)
	}
	for _, class := range l.Classes {
		own, cached := s.hints[class]
		if scheduling := class.Scheduling(); !cached {
			own = classHints{encode(scheduling.Tolerations), encode(scheduling.NodeAffinity.Preferred), encode(scheduling.TopologySpread)}
			s.hints[class] = own
		}
		hints = classHints{hints.tolerations + own.tolerations, hints.preferred + own.preferred, hints.spread + own.spread}
	}
	return hints
}

// diff names the settings that differ, or returns "".
func (h classHints) diff(other classHints) string {
	var changed []string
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
