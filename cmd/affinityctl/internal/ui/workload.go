package ui

import (
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/why"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
)

// This file builds the page of one workload from the report of "affinityctl why".

type workloadView struct {
	answerView
	Object  describe.ObjectName
	Classes []string
	Parts   string // the page that lists its Pods and templates; optional
}

func queryWorkload(req *viewRequest) (query, error) {
	request := newRequest("why", why.Run, why.Options{Object: req.PathValue("kind") + "/" + req.PathValue("name")})
	request.sendsDryRuns = true
	q := queryIn(req.PathValue("namespace"), request)
	q.large = true // the report refers to its scan
	return q, nil
}

func fillWorkload(req *viewRequest, q query) (any, error) {
	report, err := read[why.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := &workloadView{answerView: newAnswerView(req, "", report.Answer()), Object: report.Subject}
	for i := range report.Items {
		v.Classes = append(v.Classes, splitClasses(report.Items[i].Class)...)
		if preferred := report.Items[i].PreferredDefault; preferred != nil {
			v.Classes = append(v.Classes, preferred.Class)
		}
	}
	v.Classes = sets.List(sets.New(v.Classes...))

	if len(report.Items) > 0 {
		v.Parts = req.releasePath(q.Namespace, "")
		if release := report.Items[0].Record.Release; release != nil {
			v.Parts = req.releasePath(release.Namespace, release.Name)
		}
	}
	return v, nil
}
