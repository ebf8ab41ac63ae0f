package ui

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file turns verdicts into coloured labels, with the words that the commands print.

// chip is a short coloured label. Kind is its CSS class.
type chip struct{ Kind, Text string }

// verdicts lists the verdicts in the order of the overview and the filters.
var verdicts = []review.Kind{review.Allowed, review.Warned, review.Denied, review.Unknown, review.NotGoverned}

// verdictChip returns the chip for a verdict. An object that is allowed despite a violation gets a
// warning colour instead of green.
func verdictChip(verdict review.Kind, violates bool) chip {
	if verdict == review.Allowed && violates {
		return chip{"warned", "Allowed with violations"}
	}
	kinds := map[review.Kind]string{review.Allowed: "kept", review.Warned: "warned", review.Denied: "denied", review.Unknown: "denied"}
	return chip{kinds[verdict], string(verdict)}
}

// releaseChip returns the chip for a release's verdict, or for a class that it has not received.
func releaseChip(r *releases.Release) chip {
	if r.Underived != "" && r.Verdict != review.Denied {
		return chip{"warned", "class not received"}
	}
	if r.Verdict == "" {
		return chip{"", "no Pod found"}
	}
	return verdictChip(r.Verdict, r.Spared > 0)
}

// standChip returns the chip for an object's verdict before or after a change.
func standChip(s audit.Stand) chip {
	return verdictChip(s.Verdict, s.Message != "" || s.Reason == review.Exempt)
}

// partChip returns the chip for the verdict on a Pod or Pod template.
func partChip(p *releases.Part) chip {
	return standChip(audit.Stand{Verdict: p.Verdict, Reason: p.Reason, Message: p.Message})
}

// messageGroup is a message with the objects that it applies to.
type messageGroup struct {
	Message string
	State   chip
	Objects []string
}

// ObjectNames lists the first of the group's objects.
func (s *messageGroup) ObjectNames() string { return output.Some(s.Objects, maxGraphRows) }

// messageGroups lists each distinct message once, in the order of first appearance.
type messageGroups struct {
	Groups []messageGroup
	More   int // objects whose message is left out, because there are more than pageSize groups
}

func (m *messageGroups) add(state chip, message string, objects ...string) {
	at := slices.IndexFunc(m.Groups, func(g messageGroup) bool { return g.Message == message && g.State == state })
	switch {
	case at >= 0:
		m.Groups[at].Objects = append(m.Groups[at].Objects, objects...)
	case len(m.Groups) < pageSize:
		m.Groups = append(m.Groups, messageGroup{message, state, slices.Clone(objects)})
	default:
		m.More += len(objects)
	}
}
