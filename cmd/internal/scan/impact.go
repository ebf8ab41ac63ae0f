package scan

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file predicts the effect of a change. It runs a scan before and after the change, and package compare finds
// the differences. Start reading at PredictChange. impact_proposal.go defines the change, and impact_apply.go
// applies it.

// baseline is the cluster before a change, with which each version of the change is compared.
type baseline struct {
	evaluator *evaluate.Evaluator
	inventory *inventory.Inventory
	change    inventory.Change // the nodes and workloads that any version of the change touches
	accounts  []string         // the users who may create the Pods; see candidateCreators
	side      *compare.Side    // the results of the scans before the change
}

// comparison is the effect of one version of a change.
type comparison struct {
	remarks
	after       *stageResults // the scan after the change
	differences *compare.Differences
	openings    []compare.Opening
}

// PredictChange predicts the effect of a change: it applies the changes to the State, and reports the results that
// differ afterwards. The State stays modified. It fails if ctx ends or a change is invalid.
//
// changes holds objects such as classes, Namespaces and Nodes. To include a HelmRelease or a workload, call Apply
// first. To include another possible version of the change, call AddAlternative after Apply.
func (sc *Scanner) PredictChange(ctx context.Context, evaluator *evaluate.Evaluator, changes ...Change) (*ImpactReport, error) {
	// 1. Scan the cluster as it is.
	before, err := sc.scanBaseline(ctx, evaluator, changes)
	if err != nil {
		return nil, err
	}

	// 2. Scan it with the change, and compare.
	likely, err := sc.compareWith(ctx, before, proposal{changes: changes, writes: sc.writes})
	if err != nil {
		return nil, err
	}
	notifyScan(sc.OnScan.After, likely.after)
	sc.noteAll(likely.notes)

	report := &ImpactReport{Rejected: slices.Concat(sc.rejected, likely.rejected), Caveats: likely.caveats, Rollouts: likely.rollouts, Openings: likely.openings}
	if !likely.after.admitted.Cluster.InServer { // the server's warnings list only the changes
		report.After = newScan(likely.after)
	}

	// 3. Repeat that for each alternative, which overwrites the same objects in the State.
	likelyRegressions := likely.differences.Regressed()
	for _, alternative := range sc.alternatives {
		other, err := sc.compareWith(ctx, before, alternative)
		if err != nil {
			return nil, err
		}
		notifyScan(sc.OnScan.Alternative, other.after)
		sc.noteAll(other.notes)

		if len(report.Rejected) == 0 && len(other.rejected) > 0 {
			sc.Note(alternative.why + "; in the worse case, " + other.rejected[0])
		}

		// If the alternative lacks a regression of the likely version, that regression is not certain.
		avoidsRegression := !other.differences.Regressed().Includes(likelyRegressions)
		opensOtherNodes := !reflect.DeepEqual(likely.openings, other.openings)
		if (avoidsRegression || opensOtherNodes) && !slices.Contains(report.Caveats, alternative.why) {
			report.Caveats = append(report.Caveats, alternative.why)
		}

		// Conversely, a workload that does worse in the alternative becomes unknown.
		likely.differences.AddDoubts(other.differences, alternative.why)
	}

	report.Notes = sc.Notes()
	report.setChanges(likely.differences)
	return report, nil
}

func (sc *Scanner) noteAll(notes []string) {
	for _, note := range notes {
		sc.Note(note)
	}
}

// scanBaseline scans the cluster before the changes.
func (sc *Scanner) scanBaseline(ctx context.Context, evaluator *evaluate.Evaluator, changes []Change) (*baseline, error) {
	// All versions of the change share one baseline, so it must cover the nodes and creators of each.
	possible := changes
	for _, other := range sc.alternatives {
		possible = slices.Concat(possible, other.changes)
	}

	isPodOrTopLevelTemplate := func(s *inventory.Subject) bool { return s.IsPod() || !s.TemplateOf.Controlled }
	b := &baseline{
		evaluator: evaluator,
		inventory: sc.inventory.Filter(isPodOrTopLevelTemplate),
		change:    inventory.Change{Nodes: sc.nodeChanges(possible)},
		accounts:  sc.candidateCreators(possible),
	}
	for _, w := range sc.writes {
		b.change.Workloads = append(b.change.Workloads, owners.KeyOf(w.sent.Object))
	}

	side, found, err := sc.scanSide(ctx, evaluator, b.inventory, b.change, b.accounts)
	if err != nil {
		return nil, err
	}
	notifyScan(sc.OnScan.Before, found)
	b.side = side
	return b, nil
}

func notifyScan(observer func(*Scan), found *stageResults) {
	if observer != nil {
		observer(newScan(found))
	}
}

// compareWith applies one version of the change to the State, scans the result and compares it with the baseline.
func (sc *Scanner) compareWith(ctx context.Context, before *baseline, p proposal) (*comparison, error) {
	changed, err := sc.applyProposal(ctx, before, p)
	if err != nil {
		return nil, err
	}

	change := before.change
	change.IsAfter = true
	change.Delivered = before.side.Delivered
	side, after, err := sc.scanSide(ctx, changed.evaluator, changed.inventory, change, before.accounts)
	if err != nil {
		return nil, err
	}

	reported := sc.selectReported(changed.inventory, after)
	differences := compare.Run(compare.Sides{Before: before.side, After: side, Subjects: reported, Accounts: before.accounts, Nodes: change.Nodes})
	result := &comparison{remarks: changed.remarks, after: after, differences: differences, openings: sc.findOpenings(before.side.Access, p.changes)}
	result.notes = append(result.notes, describeRedeliveries(after.admitted, changed.redelivered)...)
	for _, unread := range differences.Unread {
		result.notes = append(result.notes, unread.Error())
	}
	return result, nil
}

// selectReported returns the subjects that the report covers. The scans cover every namespace, but the report covers
// only those that ListedIn has selected, if any. If restarting their workloads may leave others without a node, it
// covers those others too.
func (sc *Scanner) selectReported(in *inventory.Inventory, after *stageResults) []*inventory.Subject {
	listedTakeRoom := false
	isDisplaced := map[*inventory.Subject]bool{}
	for it, result := range after.diagnosis.Restarts {
		if result.Threatens != nil && sc.isListed(it.Object.Namespace) {
			listedTakeRoom = true
		}
		if result.Displaced {
			isDisplaced[it.Subject] = true
		}
	}

	isReported := func(s *inventory.Subject) bool {
		mayLoseRoomToListed := listedTakeRoom && isDisplaced[s]
		return sc.isListed(s.Object.Namespace) || mayLoseRoomToListed
	}
	return in.Filter(isReported).Subjects
}

// nodeChanges pairs each changed Node with its stored version.
func (sc *Scanner) nodeChanges(changes []Change) (nodes []inventory.NodeChange) {
	for _, change := range changes {
		after, isNode := change.Object.(*corev1.Node)
		if !isNode {
			continue
		}

		before, _ := state.Object[*corev1.Node](sc.state, state.Node, client.ObjectKeyFromObject(after)) // nil for a new Node
		if change.Gone {
			after = nil
		}
		nodes = append(nodes, inventory.NodeChange{Before: before, After: after})
	}
	return nodes
}

// candidateCreators returns the creators that can lead to different verdicts: evaluate.AnyUser, followed by
// every user that an exemption names before or after the changes.
func (sc *Scanner) candidateCreators(changes []Change) []string {
	found := []string{evaluate.AnyUser}
	for _, exemption := range sc.state.Policy().Exemptions() {
		found = append(found, exemption.Usernames()...)
	}
	for _, change := range changes {
		if exemption, ok := change.Object.(*v1alpha1.AffinityExemption); ok {
			found = append(found, exemption.Spec.Usernames...)
		}
	}
	slices.Sort(found[1:]) // AnyUser must stay first, because scanSide scans all subjects only with the first account
	return slices.Compact(found)
}

// scanSide scans one side of a change: the cluster before it, or after it. An exemption applies only to the users
// that it names, so a verdict can depend on who creates the Pod. scanSide therefore scans all subjects with the
// first account as the creator. For each further account, it scans only the subjects whose creator is not known.
// It also returns the first of those scans.
func (sc *Scanner) scanSide(ctx context.Context, evaluator *evaluate.Evaluator, in *inventory.Inventory, change inventory.Change, accounts []string) (*compare.Side, *stageResults, error) {
	scenario := sc.scenario(evaluator)
	scenario.Namespaces = nil // scan all namespaces, because the change may move the Pods of any

	side := compare.NewSide(compare.NewAccess(sc.state))
	var first *stageResults
	toScan := in
	for _, account := range accounts {
		change.Creator = evaluate.ExampleUsername(account) // an account may end in a wildcard
		scenario.Change = new(change)
		found, err := sc.run(ctx, evaluator, toScan, scenario)
		if err != nil {
			return nil, nil, err
		}

		side.AddScan(compare.Scan{Diagnosis: found.diagnosis, Advice: found.advice, Trials: found.trials, Simulator: found.trials.Simulator})
		first = cmp.Or(first, found)

		// For the next account, keep only the subjects whose creator cannot be inferred from their controller.
		toScan = toScan.Filter(func(s *inventory.Subject) bool { return evaluator.IsCreatorOpen(s.Request) })
	}

	// The scans cover Pods and templates. Add the releases, and the custom workloads that have no Pod to evaluate.
	for _, release := range sc.Releases() {
		side.AddRelease(evaluator.Cluster, release, func() review.Verdict { return evaluator.ReleaseVerdict(ctx, release) })
	}

	for _, w := range sc.customWorkloads {
		if sc.isListed(w.object.Namespace) && !side.HasPods(w.object) {
			request := &review.Request{Namespace: w.object.Namespace, Template: &review.Template{Owner: w.owner}}
			side.AddCustom(evaluator.Cluster, w.object, func() review.Verdict { return evaluator.Verdict(ctx, request) })
		}
	}
	return side, first, ctx.Err()
}

// findOpenings returns the nodes that the changes open. The State must already have the changes.
func (sc *Scanner) findOpenings(before *compare.Access, changes []Change) []compare.Opening {
	var namespaces []string
	for _, namespace := range state.Objects[*corev1.Namespace](sc.state, state.Namespace) {
		namespaces = append(namespaces, namespace.Name)
	}
	for _, change := range changes {
		if class, ok := change.Object.(*v1alpha1.AffinityClass); ok && class.Spec.Exclusive != nil {
			namespaces = append(namespaces, class.Spec.Exclusive.Namespaces...)
		}
	}

	// The allowed classes of a namespace are not known without its Tenants.
	namespaces = slices.DeleteFunc(namespaces, func(name string) bool {
		return !sc.isListed(name) || inventory.UnreadTenants(sc.state, name) != nil
	})
	slices.Sort(namespaces)

	return compare.FindOpenings(before, compare.NewAccess(sc.state), slices.Compact(namespaces))
}
