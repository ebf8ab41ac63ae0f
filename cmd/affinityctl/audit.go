package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// policyReport writes the findings as objects that other tools show.
const policyReport output.Format = "policyreport"

// auditOptions select what to audit. The namespace is that of the source.
type auditOptions struct {
	everywhere bool
	mode       policy.Mode // evaluate as if every namespace had this mode
	adopting   bool        // treat the namespace as governed, whatever its labels
	// requireNodes makes it an error if Nodes cannot be read. Otherwise the report gets a note.
	requireNodes bool
	// unreadAsResults also records unreadable Nodes for PolicyReports, which have no notes.
	unreadAsResults bool
}

// auditCommand holds the parsed flags.
type auditCommand struct {
	commonFlags
	auditOptions
	failOn    failOn
	misplaced bool // --placed
}

func (o *auditCommand) run(cmd *cobra.Command) error {
	o.requireNodes, o.unreadAsResults = slices.Contains(o.failOn, "outside"), o.format.Format == policyReport
	if o.misplaced {
		report, err := runPlaced(cmd.Context(), o.sourceFor(cmd), o.auditOptions)
		if err != nil {
			return err
		}
		return o.tell(cmd, report, len(report.Placed)+len(report.Notes) > 0 && !slices.Contains(o.failOn, "none"))
	}
	report, err := runAudit(cmd.Context(), o.sourceFor(cmd), o.auditOptions)
	if err != nil {
		return err
	}
	if o.format.Format == policyReport {
		err = report.writePolicyReports(cmd.OutOrStdout())
	} else {
		err = o.format.Write(cmd.OutOrStdout(), report)
	}
	if err == nil && o.failOn.found(&report.Summary) {
		return exit{code: exitNo}
	}
	return err
}

// writePolicyReports prints the findings as a List of PolicyReports.
func (r auditText) writePolicyReports(w io.Writer) error {
	reports := r.PolicyReports("affinity", "affinityctl", time.Now())
	return output.Object(w, output.YAML, map[string]any{"apiVersion": "v1", "kind": "List", "items": reports})
}

// runAudit evaluates the running Pods and their workloads as if they were created now.
func runAudit(ctx context.Context, src *source, o auditOptions) (*auditText, error) {
	report, _, err := evaluateAudit(ctx, src, o)
	if err != nil {
		return nil, err
	}
	return &auditText{Report: report}, nil
}

func newAudit() *cobra.Command {
	o := &auditCommand{commonFlags: newFlags(policyReport), auditOptions: auditOptions{mode: policy.Deny}, failOn: failOn{"denied", "missing", "underived", "unknown"}}
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List running Pods that would be denied, or are outside their class",
		Long: `Judge every Pod that has not finished as if it were created now, in mode deny whatever
its namespace's labels say, and list by release those that would be denied or warned
about, those of which it could not be told, and those on a node outside their class,
such as one that was relabelled since. Of a Pod that requires something of its neighbours
that is whether it could come back. Workloads that lack Pods are listed where these would
be refused, CronJobs and operators' resources where the next would be, and releases that
name a class and were not given it. Read it before a namespace or a class is made to deny.
Nothing is written.

It reads with your own rights, Pods and releases page by page. An AffinityExemption goes by
who creates a Pod. That follows from what controls it where that is a built-in workload;
others are taken to be created by whom an exemption names that says by ownerKind or
podSelector which Pods it is for, and how many these are is noted. Where one says neither, a
Pod that would be denied and that it could spare counts as unknown. Pods that are to end within
ten minutes are left out, and so are those of before their workload was changed, where that is
being rolled out and what takes their place would pass. --fail-on says what makes the exit
code 1: one or more of denied, missing, outside, underived, unknown and warned, or none.

Exit codes: 0 nothing of --fail-on was found, 1 something was, 2 the question was
bad, 4 the cluster could not be read.`,
		Example: `  # the namespace of the kubeconfig's context
  affinityctl audit

  # the whole cluster, in a pipeline that also fails on Pods outside their class
  affinityctl audit -A --fail-on denied,outside,unknown -o json

  # for tools that show PolicyReports
  affinityctl audit -A -o policyreport | kubectl apply --server-side -f -`,
		Args: byFlag(namespaceByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.everywhere, "all-namespaces", "A", false, "Pods of all namespaces")
	f.BoolVar(&o.misplaced, "placed", false, "list instead the Pods and Machines on nodes that they could not enter now: of changed labels, with a NoExecute taint, or outside their class")
	f.Var(&o.failOn, "fail-on", "what makes the exit code 1: denied, missing, outside, underived, unknown, warned, by commas, or none")
	f.Var(&o.mode, "mode", "judge as in a namespace of this mode: deny, warn or audit")
	o.rules.AddRules(f)
	o.bind(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

// evaluateAudit is like Run, and also returns the state that the Pods were evaluated against.
func evaluateAudit(ctx context.Context, src *source, o auditOptions) (*audit.Report, *state.State, error) {
	cluster, err := src.connect()
	if err != nil {
		return nil, nil, err
	}
	namespace, err := cluster.in(ctx, o.everywhere)
	if err != nil {
		return nil, nil, err
	}
	a, read, err := o.begin(ctx, src, cluster, namespace)
	if err != nil {
		return nil, nil, err
	}
	operated, err := feed.Served(cluster.kinds, workload.Operators().Kinds()...)
	if err != nil {
		return nil, nil, unread(err)
	}
	line := output.NewProgress(src.stderr)
	defer line.End()
	report, err := a.Run(ctx, cluster.config, operated, namespace, func(pods int) { line.Say("%d Pods judged", pods) })
	if err != nil {
		return nil, nil, unread(err)
	}
	return report, read, nil
}

// begin reads what the Pods are judged by.
func (o *auditOptions) begin(ctx context.Context, src *source, cluster *cluster, namespace string) (*audit.Audit, *state.State, error) {
	var needed []schema.GroupKind
	if o.requireNodes {
		needed = append(needed, state.Node)
	}
	read, err := src.policies(ctx, cluster, namespace, needed...)
	if err != nil {
		return nil, nil, err
	}
	decision, err := cluster.decision(ctx, read, namespace, o.mode)
	if err != nil {
		return nil, nil, err
	}
	a := audit.New(decision, read)
	a.Adopting = o.adopting
	if missing := read.Unread("", state.Node); missing != nil {
		note := "which Pods are on a node outside their class could not be told: " + missing.Error()
		if o.unreadAsResults {
			a.NoteUnread(namespace, note)
		} else {
			a.Note(note)
		}
	}
	return a, read, nil
}

// decision judges what is in a namespace, or in all of them, by what was read; an empty mode
// is that of each namespace.
func (c *cluster) decision(ctx context.Context, read *state.State, namespace string, mode policy.Mode) (*audit.Decision, error) {
	owners, err := audit.ListOwners(ctx, c.Cluster, namespace)
	if err != nil {
		return nil, unread(err)
	}
	reads, err := c.lineage(read.Releases())
	if err != nil {
		return nil, err
	}
	options := audit.Options{Mode: mode, Now: time.Now(), Running: true, Owners: owners, Refusal: c.refusals(ctx)}
	options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	return audit.NewDecision(read, audit.Once(reads, owners), audit.KnownKinds(), options), nil
}

// policies reads what decides in a namespace, or in all of them. A policy in part would
// give another verdict; releases that may not be listed are read one by one, and without
// nodes it is only not known who is outside, unless they are needed.
func (s *source) policies(ctx context.Context, cluster *cluster, namespace string, needed ...schema.GroupKind) (*state.State, error) {
	rules := s.rules
	rules.Extent, rules.Tentative = state.TagsOnly, true
	rules.Whole = append(rules.Whole, state.Namespace, state.Node)
	taken := &taking{cluster: cluster, asked: append(slices.Clip(s.labelled), namespace)}
	rules.Observe.Object = taken.see
	read := state.New(rules)
	tenants := read.Options().Tenants.Kind().GroupKind()
	kinds := []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node}
	if namespace == "" {
		kinds = append(kinds, state.Namespace)
	}
	err := cluster.List(ctx, read, "", kinds...)
	if err == nil {
		err = cluster.tenancy(ctx, read, namespace)
	}
	if err != nil {
		return nil, unread(err)
	}
	unserved(read, state.AffinityExemption)
	if missing := read.Unread(namespace, tenants); missing == nil || namespace == "" || !apierrors.IsForbidden(missing) {
		needed = append(needed, tenants) // else each Pod says so for itself, as below
	}
	if err := need(read, namespace, append(needed, state.AffinityClass, state.Namespace)...); err != nil {
		return nil, err
	}
	if missing := read.Unread(namespace, state.HelmRelease, state.Node); missing != nil && !apierrors.IsForbidden(missing) {
		return nil, unread(missing) // forbidden, each Pod says so for itself
	}
	return read, taken.name(ctx, read, namespace)
}

// failOn is the value of --fail-on.
type failOn []string

// Values are what it may name.
func (f *failOn) Values() []string {
	return []string{"denied", "missing", "outside", "underived", "unknown", "warned", "none"}
}

// Set makes failOn a flag.
func (f *failOn) Set(value string) error {
	all := strings.Split(value, ",")
	for _, one := range all {
		if !slices.Contains(f.Values(), one) {
			return fmt.Errorf("%q is none of %s", one, strings.Join(f.Values(), ", "))
		}
	}
	if slices.Contains(all, "none") && len(all) > 1 {
		return errors.New("none stands alone")
	}
	*f = all
	return nil
}

func (f *failOn) String() string { return strings.Join(*f, ",") }

// Type is shown in the help.
func (f *failOn) Type() string { return "list" }

func (f *failOn) found(s *audit.Summary) bool {
	counts := map[string]int{"denied": s.Denied, "warned": s.Warned, "outside": s.Outside, "unknown": s.Unknown,
		"missing": s.Missing, "underived": s.Underived}
	return slices.ContainsFunc(*f, func(what string) bool { return counts[what] > 0 || what == "unknown" && s.Unread() })
}
