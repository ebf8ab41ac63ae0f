package check_test

import (
	"bytes"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestGitHub_WritesAnnotations(t *testing.T) {
	pod := inventory.Object{Kind: "Pod", Namespace: "shop", Name: "web"}
	result := func(verdict review.Kind, source check.Source, violations ...affinityclass.Violation) check.Result {
		return check.Result{Object: pod, Verdict: verdict, Reason: review.ContractBroken, Problem: "50%\nof it", Source: source, Violations: violations}
	}
	report := &check.Report{
		Results: []check.Result{
			result(review.Allowed, check.Source{File: "a.yaml", Line: 1}),
			result(review.Unknown, check.Source{File: "a,b:c.yaml"}),
			result(review.Warned, check.Source{File: "a.yaml", Line: 3, End: 9}, affinityclass.Violation{Field: "spec.nodeSelector", Message: "zone=dc1 is required"}),
		},
		Warnings: []string{"a.yaml: misspelt"},
	}
	const want = "::error file=a%2Cb%3Ac.yaml,line=1,title=ContractBroken::Pod shop/web: 50%25%0Aof it\n" +
		"::warning file=a.yaml,line=3,endLine=9,title=ContractBroken/nodeSelector::Pod shop/web: 50%25%0Aof it\n" +
		"::warning::a.yaml: misspelt\n"
	var out bytes.Buffer
	if err := check.GitHub(&out, report); err != nil || out.String() != want {
		t.Errorf("got %s\nwant %s (%v)", out.String(), want, err)
	}
}
