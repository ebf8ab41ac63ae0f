package source

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file explains to the user what admission did to the Pods of a PodModel.

// outcome is what admission did to the Pods of one document, in words that are the same for all of them.
type outcome struct {
	denial  *advise.Advice // of the first Pod that the webhook denies, or nil
	warned  bool           // the webhook admits a Pod with a warning
	reason  review.Reason  // of the denial or the warning
	problem string         // likewise
	remarks []string
}

// add records the prediction for one more Pod.
func (o *outcome) add(prediction *review.Prediction) {
	for _, note := range prediction.PluginNotes {
		o.addRemark(note)
	}

	verdict := &prediction.Verdict
	problem := cmp.Or(verdict.Problem, verdict.Message)
	switch {
	case verdict.Kind == review.Denied && o.denial == nil:
		o.reason, o.problem = verdict.Reason, problem
		o.denial = &advise.Advice{
			Problem: fmt.Sprintf("the affinity webhook denies it (%s): %s", verdict.Reason, verdict.Problem),
			Fixes:   advise.OfVerdict(verdict).Fixes,
		}
	case verdict.Kind == review.Warned:
		o.warned, o.reason, o.problem = true, verdict.Reason, problem
	case slices.Contains(prediction.Unread, review.UnreadVerdict):
		o.addRemark(fmt.Sprintf("the affinity webhook's verdict is unknown (%s): %s", verdict.Reason, problem))
	}
}

func (o *outcome) addRemark(text string) {
	if !slices.Contains(o.remarks, text) {
		o.remarks = append(o.remarks, text)
	}
}

// Rejection explains why the Pod of a request would not be created. It is zero if the Pod is admitted.
func (m *PodModel) Rejection(r *placement.Request) advise.Advice {
	if admitted := m.outcomes[r.Pod]; admitted != nil && admitted.denial != nil {
		return *admitted.denial
	}

	advice := advise.Advice{Problem: r.Admission.Rejected}
	if name := r.Admission.MissingPriorityClass; name != "" {
		advice.Fixes = append(advice.Fixes, advise.CreatePriorityClass(name))
	}
	return advice
}

// Remarks returns the notes on the admission of requests that a user can act on. Unlike the requests' own notes, they
// leave out the injected classes and the names of the Pods.
func (m *PodModel) Remarks(requests ...*placement.Request) (remarks []string) {
	var warned []*placement.Request
	deniedProblems := sets.New[string]()
	for _, r := range requests {
		admitted := cmp.Or(m.outcomes[r.Pod], &outcome{})
		remarks = append(remarks, admitted.remarks...)
		if admitted.denial != nil {
			deniedProblems.Insert(admitted.problem)
		} else if admitted.warned {
			warned = append(warned, r)
		}
	}

	// Namespaces with the same warning share a remark.
	const maxNamespaces = 3
	for _, same := range output.GroupBy(warned, func(r *placement.Request) string { return m.outcomes[r.Pod].problem }) {
		namespaces := sets.List(sets.New(output.MapSlice(same, func(r *placement.Request) string { return r.Object.Namespace })...))
		where := "namespace " + output.Some(namespaces, maxNamespaces)
		warning := m.outcomes[same[0].Pod]

		if deniedProblems.Has(warning.problem) { // the denial in another namespace describes the problem already
			remarks = append(remarks, fmt.Sprintf("in %s, the affinity webhook only warns about %s, and admits the Pods", where, warning.reason))
		} else {
			remarks = append(remarks, fmt.Sprintf("the affinity webhook warns in %s: %s", where, warning.problem))
		}
	}
	return remarks
}
