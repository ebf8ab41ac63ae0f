package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// adoptOptions select the namespace to adopt.
type adoptOptions struct {
	namespace string
	apply     bool          // set the mode label; otherwise nothing is written
	timeout   time.Duration // how long to wait while no release makes progress
}

// adoptCommand holds the parsed flags.
type adoptCommand struct {
	commonFlags
	adoptOptions
}

func (o *adoptCommand) run(cmd *cobra.Command, namespace string) error {
	o.namespace = namespace
	report, err := runAdopt(cmd.Context(), o.sourceFor(cmd), o.adoptOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, report.Next == "" && (report.Mode != policy.Deny || report.blocked()))
}

// adoption is what becomes of a namespace that is switched on, with its JSON.
type adoption struct {
	Mode policy.Mode `json:"mode"` // of the namespace now; empty when it does not opt in
	// Next is the mode to go to: empty when nothing is left to do, or something is to be
	// mended first.
	Next policy.Mode `json:"next"`
	// Awaited are the releases that are being given their class, or are upgraded with it:
	// these take time, and nothing is to be mended for them.
	Awaited []string `json:"awaited,omitempty"`
	// Exempt are the Pods that mode deny would refuse, by who creates them: for who would
	// rather exempt them than mend them.
	Exempt []exemptible  `json:"exempt,omitempty"`
	Audit  *audit.Report `json:"audit"`
	// Ends are the AffinityExemptions that name an account of a namespace which is not governed yet:
	// once it is, that account is exempt nowhere.
	Ends []string `json:"ends,omitempty"`
}

func newAdopt() *cobra.Command {
	o := &adoptCommand{commonFlags: newFlags(), adoptOptions: adoptOptions{timeout: 10 * time.Minute}}
	cmd := &cobra.Command{
		Use:   "adopt NAMESPACE",
		Short: "Say what becomes of a running namespace that is switched on, and do it in steps",
		Long: `Say what becomes of the releases, Pods and workloads of a namespace in which the affinity
webhook is to be asked: which releases are given the class that they name, or why they
cannot have it, what mode deny would refuse, and which mode is next. The order is audit,
warn, deny: in the first the releases are given their classes, which upgrades those whose
charts hand the class on, and nothing is refused for where it may land.

With --apply the label affinity.cozystack.io/enforce of the namespace is set to one mode
after the other, each time when every release has been given its class and been upgraded with
it, and what runs then has been judged anew. It stops where something would be refused: mend
that, and go on by the same command. Without it nothing is written.

Exit codes: 0 the next mode refuses nothing that runs, or deny is reached, 1 something is
to be mended, 2 the question was bad, 4 the cluster could not be read or written.`,
		Example: `  # what would become of a namespace
  affinityctl adopt shop

  # as far as it goes
  affinityctl adopt shop --apply`,
		Args: needing("the namespace to adopt", cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd, oneName(args, "ns", "namespace", "namespaces"))
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.apply, "apply", false, "set the mode of the namespace, step by step")
	f.DurationVar(&o.timeout, "timeout", o.timeout, "how long to wait for releases while none of them gets on")
	o.rules.AddRules(f)
	o.bind(cmd, "ignored: the namespace is the argument")
	return cmd
}

// runAdopt reports what governing a namespace would change and which mode comes next. With Apply it
// also advances the mode, one step at a time, until something would be denied.
func runAdopt(ctx context.Context, src *source, o adoptOptions) (*adoption, error) {
	namespace := o.namespace
	*src.Namespace = namespace
	found, err := assess(ctx, src, namespace)
	for err == nil && o.apply && (found.Next != "" || len(found.Awaited) > 0) {
		if found.Next != "" {
			err = setMode(ctx, src, namespace, found.Next)
		}
		patient := false
		if err == nil {
			patient, err = o.await(ctx, src, namespace)
		}
		if err == nil {
			found, err = assess(ctx, src, namespace)
		}
		if !patient {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	return found, nil
}

// assess judges what runs as in mode deny, and says which mode is next.
func assess(ctx context.Context, src *source, namespace string) (*adoption, error) {
	report, read, err := evaluateAudit(ctx, src, auditOptions{mode: policy.Deny, adopting: true})
	if err != nil {
		return nil, err
	}
	cluster, err := src.connect()
	if err != nil {
		return nil, err
	}
	object := &corev1.Namespace{}
	if err := cluster.Reader.Get(ctx, client.ObjectKey{Name: namespace}, object); err != nil {
		return nil, unread(fmt.Errorf("read namespace %s: %w", namespace, err))
	}
	a := &adoption{Audit: report, Exempt: exemptibles(report)}
	if mode, governed := src.rules.Scope.ModeOf(namespace, object.Labels); governed {
		a.Mode = mode
		a.Awaited, _ = awaited(read, namespace)
	}
	switch steps := []policy.Mode{policy.Audit, policy.Warn, policy.Deny}; {
	case a.Mode == "":
		return a, firstStep(ctx, src, a, read, object)
	case a.Mode != policy.Deny && !a.blocked():
		a.Next = steps[slices.Index(steps, a.Mode)+1]
	}
	return a, nil
}

// firstStep makes audit the next mode of a namespace that is not governed, unless that refuses
// something too, here or elsewhere.
func firstStep(ctx context.Context, src *source, a *adoption, read *state.State, namespace *corev1.Namespace) error {
	metav1.SetMetaDataLabel(&namespace.ObjectMeta, policy.EnforceLabel, string(policy.Audit))
	if _, could := src.rules.Scope.ModeOf(namespace.Name, namespace.Labels); !could {
		return fmt.Errorf("namespace %s is never governed: it is excluded by name, or one of the platform's own", namespace.Name)
	}
	if err := need(read, "", state.AffinityExemption); err != nil {
		return err
	}
	report, _, err := evaluateAudit(ctx, src, auditOptions{mode: policy.Audit, adopting: true})
	if err != nil {
		return err
	}
	if a.Ends = audit.ExemptionsOf(read.Policy(), namespace.Name); len(a.Ends)+len(a.lost()) == 0 && !refuses(&report.Summary) {
		a.Next = policy.Audit
	}
	return nil
}

// refuses says whether something is refused, or that could not be told.
func refuses(s *audit.Summary) bool { return s.Denied+s.Unknown+s.Missing > 0 || s.Unread() }

// blocked says whether mode deny would refuse something, now or while releases are upgraded, or
// that could not be told.
func (a *adoption) blocked() bool {
	s := &a.Audit.Summary
	return len(a.Awaited) > 0 || refuses(s) || a.Mode != "" && s.Underived > 0
}

// lost are the releases whose class cannot be had: their Pods are refused in every mode.
func (a *adoption) lost() (names []string) {
	for i := range a.Audit.Releases {
		if r := &a.Audit.Releases[i]; r.Lost {
			names = append(names, r.Release)
		}
	}
	return names
}
