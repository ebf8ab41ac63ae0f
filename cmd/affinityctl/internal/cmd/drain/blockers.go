package drain

import (
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Reasons of a Blocker.
const (
	// ReasonDenied means that admission would reject the replacement of an evicted Pod.
	ReasonDenied = "Denied"
	// ReasonReturns means that the replacement can end up on a drained node.
	ReasonReturns = "Returns"
	// ReasonNotReplaced means that the eviction makes a Job or a workflow fail.
	ReasonNotReplaced = "NotReplaced"
	// ReasonPlaceholderDenied means that admission would reject the placeholder.
	ReasonPlaceholderDenied = "PlaceholderDenied"
)

// Blocker is a Pod that prevents a drain from succeeding, whatever capacity the other nodes have.
type Blocker struct {
	Pod     string `json:"pod"`    // namespace/name
	Reason  string `json:"reason"` // Denied, Returns, NotReplaced or PlaceholderDenied
	Message string `json:"message"`
}

// ReplacementBlocker returns why the replacement of an evicted Pod blocks a drain, or nil if it
// does not. returns is the result of surge.Returns.
func ReplacementBlocker(pod string, replacement *placement.Request, returns bool) *Blocker {
	switch {
	case replacement.Admission.Rejected != "":
		return &Blocker{pod, ReasonDenied, "its replacement would be denied: " + replacement.Admission.Rejected}
	case !returns:
		return nil
	case replacement.NodeName != "":
		return &Blocker{pod, ReasonReturns, "its template sets spec.nodeName, so its replacement runs on " + replacement.NodeName + " despite the cordon; remove the field or scale the workload down"}
	}
	return &Blocker{pod, ReasonReturns, "it tolerates the cordon taint, so it may be scheduled again on a node under maintenance"}
}

// PlaceholderBlocker returns the Blocker for a placeholder that admission rejects.
func PlaceholderBlocker(pod, denial string) *Blocker {
	return &Blocker{pod, ReasonPlaceholderDenied, "the placeholder would be denied; choose another namespace for it with -n: " + denial}
}

// PlaceholderUnreadNote returns the note for a placeholder whose admission could not be evaluated.
func PlaceholderUnreadNote(unread []string) string {
	return "admission may change or deny the placeholder; not read: " + output.JoinShort(unread)
}

func findBlockers(a *surge.Report, unreplaced []Unreplaced) []Blocker {
	found := []Blocker{}
	for _, pod := range unreplaced {
		if pod.Fails {
			found = append(found, Blocker{pod.Pod, ReasonNotReplaced, pod.Why})
		}
	}
	for i := range a.Elsewhere {
		place := &a.Elsewhere[i]
		if blocker := ReplacementBlocker(place.Pod.String(), place.Request, place.Returns); blocker != nil {
			found = append(found, *blocker)
		}
	}
	if denial := a.Size().Denied; denial != "" {
		found = append(found, *PlaceholderBlocker(a.Placeholder.Namespace+"/"+a.Placeholder.Name, denial))
	}
	return found
}
