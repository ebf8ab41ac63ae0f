package adoption_test

import "github.com/cozystack/affinityclass/webhook/review"

// These types have the fields of affinityctl's JSON output that the tests read. docs/schemas has the whole format.

type object struct{ Kind, Name string }

type auditReport struct {
	Summary       struct{ Denied, Missing, Outside int }
	ProblemCounts map[string]int
	Releases      []struct {
		Workloads []object
		Problems  []reportedProblem
	}
}

type reportedProblem struct {
	Reason, Message, Problem string
	Fixes                    []review.Fix
	Objects                  []object
	PreviousClasses          []string
	Cause                    struct{ Kind, Term string }
}

type impactReport struct {
	Summary         struct{ Unknown int }
	Changes         []impactChange
	Rejected, Notes []string
}

type impactChange struct {
	Object object
	After  assessment
}

type assessment struct {
	Verdict                  review.Kind
	Reason                   review.Reason
	Class, Pending, Reserved string
}
