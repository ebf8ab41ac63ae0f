package adopt

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file runs "affinityctl adopt", which turns on AffinityClass enforcement in a running
// namespace.

// Options select the namespace to adopt.
type Options struct {
	Namespace string
	Apply     bool          // make the changes; otherwise nothing is written
	Inject    bool          // also turn on injection; for Undo, turn off only injection
	Timeout   time.Duration // how long to wait while no release makes progress
	// AllowEmptyClass goes on although a class has no nodes, as with a node pool that scales from zero.
	AllowEmptyClass bool
	// Force goes on although a restart may fail for lack of room, would preempt Pods, or could not be predicted.
	Force bool
}

// Run reports what governing a namespace would change and which mode comes next. With Apply it
// also advances the mode, one step at a time, until something would be denied.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	namespace := o.Namespace
	*src.Namespace = namespace
	found, err := o.assess(ctx, src)
	for err == nil && o.Apply && (len(found.nextLabels()) > 0 || len(found.Awaited) > 0) {
		if labels := found.nextLabels(); len(labels) > 0 {
			err = takeStep(ctx, src, found, labels)
		}
		progressing := false
		if err == nil {
			progressing, err = o.waitForReleases(ctx, src, namespace)
		}
		if err == nil {
			found, err = o.assess(ctx, src)
		}
		if !progressing {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	return found, nil
}

// assess evaluates the namespace as if it were in deny mode, and determines the next mode.
func (o *Options) assess(ctx context.Context, src *source.Source) (*Report, error) {
	namespace := o.Namespace
	options := o.auditOptions(policy.Deny)
	options.RequireClassNodes = !o.AllowEmptyClass
	report, read, err := auditcmd.Evaluate(ctx, src, options)
	if err != nil {
		return nil, err
	}
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	object := &corev1.Namespace{}
	if err := cluster.Reader.Get(ctx, client.ObjectKey{Name: namespace}, object); err != nil {
		return nil, exit.Unavailable(fmt.Errorf("read namespace %s: %w", namespace, err))
	}
	a := &Report{Audit: report, Exempt: exemptionCandidates(report), allowEmptyClass: o.AllowEmptyClass, force: o.Force}
	if settings, governed := src.Rules.Scope.Read(namespace, object.Labels); governed {
		a.Mode, a.Injecting = settings.Mode, settings.Inject
		a.Awaited, _ = pendingReleases(read, namespace)
	}
	switch steps := []policy.Mode{policy.Audit, policy.Warn, policy.Deny}; {
	case a.Mode == "":
		err = o.assessUngoverned(ctx, src, a, read, object)
	case a.Mode != policy.Deny && !a.blocked():
		a.Next = steps[slices.Index(steps, a.Mode)+1]
	}
	if o.Inject && !a.Injecting {
		// Injection moves Pods in every mode, but rejects none before deny mode.
		a.InjectNext = a.Next != "" || a.Mode != "" && !a.mayStrandPods() && (a.Mode != policy.Deny || !hasDenials(&report.Summary))
		a.injectBlocked = !a.InjectNext
	}
	return a, err
}

func (o *Options) auditOptions(mode policy.Mode) auditcmd.Options {
	options := auditcmd.Options{Mode: mode, Adopting: true}
	if o.Inject {
		options.Inject = new(true)
	}
	return options
}

// assessUngoverned sets audit as the next mode, unless even that would do harm. It would reject a Pod
// with invalid binary affinity, and Pods elsewhere that rely on an exemption for this namespace's
// accounts. It also delivers the classes, which strands a Pod whose class has no nodes or
// cannot reach its volume.
func (o *Options) assessUngoverned(ctx context.Context, src *source.Source, a *Report, read *state.State, namespace *corev1.Namespace) error {
	metav1.SetMetaDataLabel(&namespace.ObjectMeta, policy.EnforceLabel, string(policy.Audit))
	if _, could := src.Rules.Scope.ModeOf(namespace.Name, namespace.Labels); !could {
		return fmt.Errorf("namespace %s is never governed: it is excluded by name or labelled cozystack.io/system", namespace.Name)
	}
	if err := source.RequireKinds(read, "", state.AffinityExemption); err != nil {
		return err
	}
	report, _, err := auditcmd.Evaluate(ctx, src, o.auditOptions(policy.Audit))
	if err != nil {
		return err
	}
	if a.Ends = audit.ExemptionsOf(read.Policy(), namespace.Name); len(a.Ends) == 0 && !hasDenials(&report.Summary) && !a.mayStrandPods() {
		a.Next = policy.Audit
	}
	return nil
}
