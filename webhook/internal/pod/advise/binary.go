package advise

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file writes the denials about binary affinity.

// describeBinaryErrors describes an invalid binary-affinity annotation, with one cause for each error.
func describeBinaryErrors(d *gather.Description) *verdict.Denial {
	advice := "correct the annotation"
	// A Pod usually gets the annotation from its owner, so name that. For a template, the title names the workload.
	if owner := topOwner(d.Owners.Chain); owner != nil && d.Template == nil {
		advice += fmt.Sprintf(" of the Pods of %s %s", owner.Object.Kind, owner.Object.Name)
	}

	denied := &verdict.Denial{Code: http.StatusBadRequest, Fixes: verdict.ByUser(advice), Causes: verdict.CausesOf(d.BinaryErrors)}
	var texts []string
	for i, err := range d.BinaryErrors {
		violation := affinityclass.Violation{Field: err.Field, Message: err.ErrorBody()}
		denied.Broken = append(denied.Broken, violation)
		texts = append(texts, binaryText(d, violation))
		denied.Causes[i].Field = inTemplate(d, err.Field) // CausesOf gave the path within a Pod
	}
	denied.Problem = strings.Join(texts, "; ")
	return denied
}

// binaryText formats a validation error with its path.
func binaryText(d *gather.Description, v affinityclass.Violation) string {
	return message.Printable(inTemplate(d, v.Field)) + ": " + v.Message
}

// binaryWarnings returns one warning for each error in the annotation, and at most limit. If there are more errors,
// the last warning counts the remaining ones. limit must be at least 1. effect precedes the first error.
func binaryWarnings(d *gather.Description, effect string, violations []affinityclass.Violation, limit int) (warnings []string) {
	for _, violation := range violations {
		warnings = append(warnings, message.Clip(title(d)+": "+effect+binaryText(d, violation)))
		effect = ""
	}
	if len(warnings) > limit {
		shown := limit - 1
		omitted := len(warnings) - shown
		warnings = append(warnings[:shown], fmt.Sprintf("and %d more", omitted))
	}
	return warnings
}

// describeLostTerms describes a Pod that lacks the affinity terms for its binary-affinity annotation.
func describeLostTerms(d *gather.Description) *verdict.Denial {
	return &verdict.Denial{
		Code: http.StatusServiceUnavailable, Cause: verdict.CauseBinary, Field: "spec.affinity",
		Problem: fmt.Sprintf("%s requires %s, but spec.affinity has no matching terms", decoded.BinaryField(), message.Quoted(decide.LostTerms(d).String())),
		Fixes:   append(verdict.Retry(), verdict.ByAdmin("check that the mutating affinity webhook is called, and that no other webhook removes the terms")...),
	}
}

// describeUnmet describes required binary affinity tags that leave the Pod no node, or that could not be
// checked. It gives counts and reasons, but no node names.
func describeUnmet(d *gather.Description, unmet *decide.UnmetRequirement) *verdict.Denial {
	denied := &verdict.Denial{Code: http.StatusConflict, Cause: verdict.CauseBinary, Field: decoded.BinaryField().String()}
	switch {
	case unmet.Err != nil:
		fixes := verdict.Retry()
		if errors.Is(unmet.Err, placement.ErrTooMuch) {
			fixes = verdict.ByUser("give it fewer terms, requirements and tolerations: " + unmet.Err.Error())
		}
		return denied.Unread("the nodes and Pods needed to check its binary affinity", unmet.Err, fixes, verdict.NeighboursForbidden)
	case len(unmet.Neighbours.FirstOfGroup) > 0:
		denied.Problem = firstOfGroupProblem(unmet.Neighbours.FirstOfGroup)
		denied.Fixes = verdict.ByUser(firstOfGroupAdvice)
	default:
		denied.Problem = binaryaffinity.Stage + ": " + describeNeighbours(d.RequiredTags(), unmet.Neighbours)
		denied.Fixes = []fix.Fix{{Kind: fix.Retry, Actor: fix.User, Text: "start or move the Pods that have those tags, or correct the tags, and try again"}}
	}
	return denied
}

// describeNeighbours says why the required tags rule out every node. With several tags, the nodes can fail on different ones.
func describeNeighbours(required binaryaffinity.Value, found *gather.Neighbours) string {
	switch {
	case len(required.RequireWith)+len(required.RequireWithout) != 1:
		return fmt.Sprintf("none of the %d node(s) that it can use satisfies %s: %s", found.Nodes, message.Quoted(required.String()), found.Refused)
	case len(required.RequireWith) == 1:
		const format = "it requires a neighbour with the tag %s (%s), and none of the %d node(s) that it can use runs such a Pod"
		return fmt.Sprintf(format, message.Quoted(required.RequireWith[0]), binaryaffinity.RequireWith, found.Nodes)
	}
	const format = "it must not have a neighbour with the tag %s (%s), and each of the %d node(s) that it can use runs such a Pod"
	return fmt.Sprintf(format, message.Quoted(required.RequireWithout[0]), binaryaffinity.RequireWithout, found.Nodes)
}

// firstOfGroupAdvice explains how to start a group of Pods that require each other.
const firstOfGroupAdvice = "start the group with a Pod that has the tag but does not require it, or use " + string(binaryaffinity.PreferWith)

func firstOfGroupProblem(tags []string) string {
	return fmt.Sprintf("it requires its own tag %s, which no scheduled Pod in the namespace has", message.Quoted(strings.Join(tags, ", ")))
}
