package check

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file writes check results as a text table.

var tableHeader = []string{"VERDICT", "CODE", "OBJECT", "CLASS", "RELEASE"}

// maxPassingRows limits the rows that have no finding and no warning. If there are more, the table shows none of them.
const maxPassingRows = 40

// wrapIndent is the indentation of the continuation lines of a wrapped line.
const wrapIndent = 2

// Text formats the report for a terminal of the given width: a table of the verdicts, the Unknown
// results by cause, and the totals.
func (r *Report) Text(width int) string {
	unknownGroups, rows := groupUnknown(r.Results) // rows are the results that are in no group
	notable := slices.DeleteFunc(slices.Clone(rows), func(row Result) bool {
		_, hasFinding := findingOf(&row)
		return !hasFinding && len(row.Warnings) == 0
	})
	omitted := 0
	passing := len(rows) - len(notable)
	if passing > maxPassingRows {
		omitted = passing
		rows = notable
	}

	var b strings.Builder
	if len(rows) > 0 {
		b.WriteString(output.Table(width, tableHeader, output.MapSlice(rows, tableRow)))
	}
	for _, group := range unknownGroups {
		b.WriteString(group.text(width))
	}
	b.WriteString(r.Remarks(width))
	if omitted > 0 {
		b.WriteString(output.Notes([]string{fmt.Sprintf("%d results that need no attention are listed only by -o json", omitted)}, width))
	}

	s := r.Summary
	b.WriteString(output.Wrap(fmt.Sprintf("%d allowed, %d denied, %d warned, %d without a class, %d unknown",
		s.Allowed, s.Denied, s.Warned, s.NotGoverned, s.Unknown), width, wrapIndent))
	b.WriteString(output.Wrap(r.Coverage.String(), width, wrapIndent))
	return b.String()
}

// Remarks formats the warnings and notes of the report.
func (r *Report) Remarks(width int) string {
	var b strings.Builder
	for _, warning := range r.Warnings {
		b.WriteString(output.Wrap("warning: "+warning, width, wrapIndent))
	}
	return b.String() + output.Notes(r.Notes, width)
}

// detailsOf returns what injection adds to the Pod, and the warnings that are not shown elsewhere.
func detailsOf(v *review.Verdict) (details []string) {
	if injection := v.Facts.Injection; injection != nil {
		var added []string
		add := func(text string, present bool) {
			if present {
				added = append(added, text)
			}
		}
		add("nodeSelector "+labels.Set(injection.NodeSelector).String(), len(injection.NodeSelector) > 0)
		excluded := output.JoinShort(injection.ExcludedClasses)
		add("required node affinity", injection.NodeAffinity != nil && excluded == "")
		add("node affinity that avoids the reserved nodes of "+excluded, excluded != "")
		add("preferred node affinity", len(injection.Preferred) > 0 && injection.PreferredClass == "")
		add("a preference for the default class "+injection.PreferredClass, injection.PreferredClass != "")
		add("tolerations", len(injection.Tolerations) > 0)
		add("topology spread", len(injection.TopologySpread) > 0)
		if len(added) > 0 {
			details = append(details, "injected: "+strings.Join(added, ", "))
		}
	}

	// The last v.Repeated warnings only repeat the message.
	unrepeated := v.Warnings[:max(0, len(v.Warnings)-v.Repeated)]
	for _, warning := range unrepeated {
		// Facts.Ignored lists the warnings about misspelled or ignored keys, which the report has among its own
		// warnings.
		if warning != v.Message && !slices.Contains(v.Facts.Ignored, warning) {
			details = append(details, "warning: "+warning)
		}
	}
	return details
}

func tableRow(r Result) output.Row {
	code := "-"
	if r.Code != 0 {
		code = strconv.Itoa(int(r.Code))
	}
	object := objectTitle(&r)
	if r.Place != nil && r.Place.Custom {
		object += " " + r.Path // an operator's resource can have several Pod templates
	}
	row := output.Row{Cells: []string{conclusion.Verdict(r.Verdict), code, object, cmp.Or(r.Class, "-"), cmp.Or(r.Release, "-")}}

	var lines []string
	if r.Problem != "" {
		lines = append(lines, "cause: "+r.Problem)
	}
	row.Note = strings.Join(append(lines, r.details...), "\n  ")

	// If the best fix is the hint for a chart, show it with the template lines to change.
	row.Fixes = r.Fixes
	hintIsBestFix := len(r.Fixes) > 0 && r.Fixes[0].Text == r.FixHint
	if hintIsBestFix {
		row.Fixes = slices.Clone(r.Fixes)
		row.Fixes[0].Text = fmt.Sprintf("%s:%d-%d: %s", r.Source.File, r.Source.Line, r.Source.End, r.FixHint)
	}
	return row
}
