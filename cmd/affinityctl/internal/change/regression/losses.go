package regression

import (
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/plainpod"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// A loss is a finding about a plain Pod that gets less far after a change; see package plainpod. A loss fails the
// check if the policy still sends the Pod where it can no longer run. It is a warning if the change also withdraws
// the offer, as a revoked grant does. If no node shows whether the edit does harm, the result is unknown.
//
// class_losses.go finds the losses that hold in every namespace, and namespace_losses.go finds the others.
//
// These results are less obvious:
//
//   - A class fails even if each of its workloads has the missing toleration itself, or if the taint is only for
//     maintenance.
//   - A class that loses its last node is a warning, unless it is the default or the only allowed class of a
//     namespace. To cordon its last node is a warning too.
//   - A class with fewer domains than its minDomains is a warning. With scalesFromZero, an empty domain counts, but
//     the result is unknown if the change empties it.
//   - A misspelled grant looks like a revoked one, and only warns.
//
// With -n, only that namespace and the classes that it may use are compared.

const (
	reasonWithdrawn   = "ClassWithdrawn"
	reasonUnconfirmed = "UnconfirmedEdit"
	reasonNewPlatform = conclusion.ReasonNewPlatform
)

// describeStop sets the text of a finding about Pods that do not run. pods is the subject of its sentence.
func (f *Finding) describeStop(pods string, result *plainpod.Result) {
	outcome := "would stay Pending"
	f.phrase = "could not start new Pods"
	switch result.Stage {
	case plainpod.Denied:
		outcome = "would be denied"
	case plainpod.Violates:
		outcome, f.phrase = "would violate the policy", "would get Pods that violate the policy"
	case plainpod.Limited:
		outcome, f.phrase = "would stay Pending once their workload has "+output.Plural(result.MaxPods, "Pod"), "could start only a few Pods"
	}

	f.Reason = result.Reason
	f.Problem = pods + " " + outcome + ": " + result.Cause
	if result.Repair != "" {
		f.Fixes = []fix.Fix{{Kind: fix.AddNodes, Actor: fix.Admin, Text: result.Repair}}
	}
}

// fail makes a loss fail under the value of --fail-on that a workload with the same result would have.
func (f *Finding) fail(result *plainpod.Result) {
	switch result.Stage {
	case plainpod.Denied:
		f.failOn = "denied"
	case plainpod.Violates:
		f.failOn = "warned"
	default:
		f.failOn = "pending"
	}
	f.Severity = diagnose.Problem
}

// orderFixes puts the correction first, if there is one.
func (f *Finding) orderFixes() {
	if f.failOn != "" && f.Correction.IsEmpty() && len(f.Fixes) == 0 {
		f.Fixes = []fix.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: "first give the namespace a class that it can use"}}
	}
	f.Fixes = f.Correction.Order(f.Fixes)
}
