package cmdutil

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// FailOn is the value of --fail-on: the kinds of findings that cause exit status 1.
type FailOn []string

// problemReasons maps the values that stand for problems to their reasons.
var problemReasons = map[string][]review.Reason{
	"pending":     {audit.PendingInClass, audit.VolumeOutsideClass},
	"stuck":       {audit.ClassChangeStuck, audit.SchemaClosed, audit.JobBlocked},
	"missing":     {audit.PodsDenied},
	"unknown":     {audit.SchedulingUnknown},
	"ineffective": {audit.ClassIgnored, audit.NoPodInRelease, audit.HookWithoutRelease},
	"foreign":     {audit.ForeignPod},
}

// Values returns the allowed values.
func (f *FailOn) Values() []string {
	return []string{"denied", "missing", "outside", "underived", "unknown", "warned", "pending", "stuck", "ineffective", "foreign", "none"}
}

// Set implements pflag.Value.
func (f *FailOn) Set(value string) error {
	all := strings.Split(value, ",")
	for _, one := range all {
		if !slices.Contains(f.Values(), one) {
			return fmt.Errorf("%q is not one of %s", one, strings.Join(f.Values(), ", "))
		}
	}
	if slices.Contains(all, "none") && len(all) > 1 {
		return errors.New("none cannot be combined with other values")
	}
	*f = all
	return nil
}

func (f *FailOn) String() string { return strings.Join(*f, ",") }

// Type implements pflag.Value.
func (f *FailOn) Type() string { return "list" }

// Has reports whether any of the kinds of findings is selected.
func (f *FailOn) Has(kinds ...string) bool {
	return slices.ContainsFunc(kinds, func(kind string) bool { return slices.Contains(*f, kind) })
}

// Selects reports whether one of the conclusions is of a selected kind.
func (f *FailOn) Selects(all ...audit.Conclusion) bool {
	return slices.ContainsFunc(all, func(c audit.Conclusion) bool { return f.Has(conclusion.FailOn(c)...) })
}

// Matches is like Selects for the summary of an audit, which has counts instead of conclusions. Input that could not
// be read counts as unknown.
func (f *FailOn) Matches(s *audit.Summary) bool {
	if s.Unread() && f.Has("unknown") {
		return true
	}

	counts := map[string]int{
		"denied":    s.Denied,
		"warned":    s.Warned,
		"outside":   s.Outside,
		"unknown":   s.Unknown,
		"missing":   s.Missing,
		"underived": s.Underived,
	}
	for what, reasons := range problemReasons {
		for _, reason := range reasons {
			counts[what] += s.Problems[reason]
		}
	}
	return slices.ContainsFunc(*f, func(what string) bool { return counts[what] > 0 })
}
