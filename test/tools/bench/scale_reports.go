package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file measures affinityctl. It checks each report, because a command that skips work would look fast.

func (c *scaleCluster) runStatus(ctx context.Context, ctl string) (usage, error) {
	var report struct{ Pods struct{ Allowed int } }
	u, err := c.runReport(ctx, ctl, &report, "status")
	if err != nil {
		return usage{}, err
	}
	return u, checkCount("allowed Pods", report.Pods.Allowed, c.pods())
}

func (c *scaleCluster) runAudit(ctx context.Context, ctl string) (usage, error) {
	var report struct{ Summary struct{ Allowed int } }
	u, err := c.runReport(ctx, ctl, &report, "audit", "-A")
	if err != nil {
		return usage{}, err
	}
	return u, checkCount("allowed Pods", report.Summary.Allowed, c.pods())
}

func (c *scaleCluster) runAdoptMoving(ctx context.Context, ctl, namespace string, workloads int) (usage, error) {
	var report struct {
		Conclusions []struct{ Result string }
	}
	u, err := c.runReport(ctx, ctl, &report, "adopt", namespace, "--inject")
	if err != nil {
		return usage{}, err
	}

	outside := 0
	for _, conclusion := range report.Conclusions {
		if conclusion.Result == "Outside" {
			outside++
		}
	}
	return u, checkCount("workloads outside their class", outside, workloads)
}

// adoptReport has the fields of the reports of adopt and of adopt --undo that show whether the command did its work.
type adoptReport struct {
	Items []adoptReport // only for several namespaces

	Mode, Next            policy.Mode
	Applied, RemovesLabel bool
	Blocking              *struct{}
	GovernedByChart       bool
}

// runAdopt runs adopt with the arguments, and fails unless it has the expected report for a number of namespaces.
func (c *scaleCluster) runAdopt(ctx context.Context, ctl string, args []string, namespaces int, isExpected func(adoptReport) bool) (usage, error) {
	var report adoptReport
	u, err := c.runReport(ctx, ctl, &report, append([]string{"adopt"}, args...)...)
	if err != nil {
		return usage{}, err
	}
	if report.Items == nil {
		report.Items = []adoptReport{report}
	}
	expected := slices.DeleteFunc(report.Items, func(r adoptReport) bool { return !isExpected(r) })
	return u, checkCount("namespaces with the expected result", len(expected), namespaces)
}

// runReport measures the affinityctl at the path ctl, and decodes its JSON output into report. The caller
// must check the report, which may be a negative result.
func (c *scaleCluster) runReport(ctx context.Context, ctl string, report any, args ...string) (usage, error) {
	var out bytes.Buffer
	u, err := c.run(ctx, &out, ctl, append(args, "--output=json")...)
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	if isNegativeResult := hasExited && exit.ExitCode() == 1; err == nil || isNegativeResult {
		err = json.Unmarshal(out.Bytes(), report)
	}
	if err != nil {
		return usage{}, fmt.Errorf("%w\n%.4000s", err, &out)
	}
	return u, nil
}

func checkCount(what string, got, want int) error {
	if got != want {
		return fmt.Errorf("the report has %d %s, want %d", got, what, want)
	}
	return nil
}
