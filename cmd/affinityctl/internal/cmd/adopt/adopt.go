package adopt

import (
	"context"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file runs "affinityctl adopt", which turns on AffinityClass enforcement in running
// namespaces.

// Options say how namespaces are adopted.
type Options struct {
	Apply   bool          // make the changes; otherwise nothing is written
	Inject  bool          // also turn on injection; for Undo, turn off only injection
	Timeout time.Duration // how long to wait while no release makes progress
	// AllowEmptyClass goes on although a class has no nodes, as with a node pool that scales from zero.
	AllowEmptyClass bool
	// Force goes on although a restart may fail for lack of room, would preempt Pods, or could not be predicted.
	// It also puts node agents and cert-manager in deny mode.
	Force bool
}

// Run reports what governing the namespaces would change and which mode comes next in each. With Apply it
// also advances their modes, one step at a time, until something would be denied.
func Run(ctx context.Context, src *source.Source, o Options, namespaces []string) ([]*Report, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	progressing := true           // false once the wait for releases has timed out
	labelled := map[string]bool{} // by namespace
	for {
		reports, err := o.assess(ctx, src, cluster, namespaces)
		if err != nil || !o.Apply {
			return reports, err
		}
		changed := false
		var awaited []string // namespaces
		for _, report := range reports {
			hasStep := len(report.nextLabels()) > 0
			if hasStep {
				if err := takeStep(ctx, src, cluster, report); err != nil {
					return nil, err
				}
				changed, labelled[report.namespace()] = true, true
			}
			report.changed = labelled[report.namespace()]
			if progressing && (hasStep || len(report.Awaited) > 0) {
				awaited = append(awaited, report.Audit.Namespace)
			}
		}
		if len(awaited) > 0 {
			if progressing, err = o.waitForReleases(ctx, src, cluster, awaited); err != nil {
				return nil, err
			}
		} else if !changed {
			return reports, nil
		}
	}
}

// assess evaluates the namespaces as if they were in deny mode, and determines the next step of each.
func (o *Options) assess(ctx context.Context, src *source.Source, cluster *source.Cluster, namespaces []string) ([]*Report, error) {
	options := o.auditOptions(policy.Deny)
	options.RequireClassNodes = !o.AllowEmptyClass
	audits, read, err := auditcmd.EvaluateAdoption(ctx, src, options, namespaces)
	if err != nil {
		return nil, err
	}
	reports := make([]*Report, len(namespaces))
	for i, namespace := range namespaces {
		object, err := getNamespace(ctx, cluster, namespace) // the State's copy has the assumed inject label
		if err != nil {
			return nil, err
		}
		a := &Report{Audit: audits[i], Exempt: exemptionCandidates(audits[i]), allowEmptyClass: o.AllowEmptyClass, force: o.Force}
		a.Conclusions = conclusion.List(a.Audit.Workloads)
		reports[i] = a
		if settings, governed := src.Rules.Scope.Read(namespace, object.Labels); governed {
			a.Mode, a.Injecting, a.unlabelled = settings.Mode, settings.Inject, settings.Unlabelled
			a.hasInjectLabel = object.Labels[policy.InjectLabel] == "true"
			a.Awaited, _ = pendingReleases(read, namespace)
			if !a.unlabelled {
				continue
			}
		}
		if err := source.RequireKinds(read, "", state.AffinityExemption); err != nil {
			return nil, err
		}
		a.Ends = audit.ExemptionsOf(read.Policy(), namespace)
	}
	deniedInAuditMode, err := o.findDeniedInAuditMode(ctx, src, reports)
	if err != nil {
		return nil, err
	}
	for _, a := range reports {
		a.Next = a.nextMode(deniedInAuditMode[a.Audit.Namespace])
		switch {
		case o.Inject && a.Injecting:
			// The label moves no Pod now. It keeps injection on if the chart's value is turned off.
			a.InjectNext = !a.hasInjectLabel
		case o.Inject:
			// Injection moves Pods in every mode, but rejects none before deny mode.
			a.InjectNext = a.Next != "" || a.Mode != "" && !a.mayStrandPods() && (a.Mode != policy.Deny || !hasDenials(&a.Audit.Summary))
			a.injectBlocked = !a.InjectNext
		}
	}
	postponeMoves(reports)
	return reports, nil
}

func (o *Options) auditOptions(mode policy.Mode) auditcmd.Options {
	options := auditcmd.Options{Mode: mode}
	if o.Inject {
		options.Inject = new(true)
	}
	return options
}

// findDeniedInAuditMode returns the ungoverned namespaces in which even audit mode might reject a Pod, such as
// one with invalid binary affinity.
func (o *Options) findDeniedInAuditMode(ctx context.Context, src *source.Source, reports []*Report) (map[string]bool, error) {
	var candidates []string
	for _, a := range reports {
		if a.Mode == "" && hasDenials(&a.Audit.Summary) {
			candidates = append(candidates, a.Audit.Namespace)
		}
	}
	if len(candidates) == 0 {
		return nil, nil
	}
	audits, _, err := auditcmd.EvaluateAdoption(ctx, src, o.auditOptions(policy.Audit), candidates)
	denied := map[string]bool{}
	for _, report := range audits {
		denied[report.Namespace] = hasDenials(&report.Summary)
	}
	return denied, err
}

// nextMode returns the mode that the namespace can take now, or "". Even audit mode can do harm: it ends the
// exemptions of the namespace's ServiceAccounts, and it delivers the classes, which strands a Pod whose class
// has no nodes or cannot reach its volume.
func (a *Report) nextMode(deniedInAuditMode bool) policy.Mode {
	switch {
	case len(a.Ends) > 0:
		return ""
	case a.Mode == "" && !deniedInAuditMode && !a.mayStrandPods():
		return policy.Audit
	case a.Mode == policy.Audit && !a.blocked():
		return policy.Warn
	case a.precedesFence() && !a.blocked() && !a.mayBlockRecovery():
		return policy.Deny
	}
	return ""
}

// precedesFence reports whether the only step left is the enforce label deny.
func (a *Report) precedesFence() bool {
	return a.Mode == policy.Warn || a.Mode == policy.Deny && a.unlabelled
}

// postponeMoves cancels the steps that move Pods if the Pods of some namespace cannot move. The namespaces were
// placed together, so the others may rely on the room that those Pods would leave, or take the room that they need.
func postponeMoves(reports []*Report) {
	var stuck []string
	for _, a := range reports {
		staysUngoverned := a.Mode == "" && a.Next == ""
		if staysUngoverned || a.injectBlocked || a.mayStrandPods() {
			stuck = append(stuck, a.Audit.Namespace)
		}
	}
	for _, a := range reports {
		movesPods := a.Next == policy.Audit || a.startsInjection()
		if movesPods && len(stuck) > 0 {
			a.BlockedBy, a.injectBlocked = stuck, a.InjectNext
			a.Next, a.InjectNext = "", false
		}
	}
}
