package check

import (
	"fmt"
	"net/http"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports the objects of a chart that the class of its release does not reach.

// describeOutsideRelease says why the class does not reach an object, and what to do. problem lacks its subject.
func describeOutsideRelease(d *manifest.Document) (problem, remedy string) {
	if d.Object.Labels[lineage.LabelFluxName] == "" {
		return "is a hook, so with postRenderStrategy nohooks the release's class does not apply to it", "annotate the hook, or use another strategy"
	}
	return "is outside the namespace of its release, so in a cluster the release's class does not apply to it",
		"set the release's namespace with -n, or annotate the object"
}

// checkWithoutInjection denies a Pod that would satisfy Input.ChartClass only through injection, because the server
// would not inject that class. It changes the verdict in place.
func (c *checker) checkWithoutInjection(item *Item, request *review.Request, verdict *review.Verdict) {
	class, err := c.state.Policy().Class(c.in.ChartClass)
	if err != nil || !verdict.Admits() || verdict.Reason == review.Exempt || len(class.Check(request.Pod.Spec.Constraints)) == 0 {
		return
	}

	problem, remedy := describeOutsideRelease(&item.document)
	subject := verdict.Facts.Subject
	*verdict = review.Verdict{
		Kind:    review.Denied,
		Reason:  review.ContractBroken,
		Code:    http.StatusForbidden,
		Problem: "it " + problem,
		Fixes:   []review.Fix{{Kind: fix.Correct, Actor: fix.User, Text: remedy}},
		Message: fmt.Sprintf("%s %s/%s: it %s; %s", subject.Kind, subject.Namespace, subject.Name, problem, remedy),
		Facts:   review.Facts{Subject: subject, Classes: []string{class.Name()}},
	}
}
