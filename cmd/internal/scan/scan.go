package scan

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// stageResults holds the result of each stage of one scan.
type stageResults struct {
	admitted  *admit.Admission
	diagnosis *diagnose.Diagnosis
	advice    *advise.Explanations
	trials    trials   // runs the admit and restart stages again for an edited workload
	lookups   *lookups // reads the input that few scans need, such as volumes
}

// run is the whole scan. Each stage reads the results of those before it, and changes none of them. It fails only
// if ctx ends.
//
// The scenario holds what the scan assumes, such as another mode for a namespace. The "next Pod" of a Pod or template
// is the one that its controller would create now, as admission would leave it.
func (sc *Scanner) run(ctx context.Context, evaluator *evaluate.Evaluator, in *inventory.Inventory, scenario inventory.Scenario) (*stageResults, error) {
	// 1. Inventory: the caller has loaded the Pods, workloads and Events. The rest is read on first use.
	scenarioEvaluator := evaluator.WithScenario(scenario)
	reads := &lookups{ctx: ctx, scanner: sc, evaluator: evaluator, scenario: scenario}
	if sc.DryRun != nil {
		scenarioEvaluator.DryRuns = dryRuns{reads}
	}

	// 2. Admit: a verdict and the next Pod for each Pod and template.
	admitted, err := admit.Run(ctx, scenarioEvaluator, in)
	if err != nil {
		return nil, err
	}

	// 3. Restart: whether those Pods would be scheduled.
	simulator := restart.Simulator{Admitted: admitted, Lookups: reads, Scheduler: scenarioEvaluator.Options.Scheduler, Done: ctx.Done(), Cache: &restart.Cache{}}
	restarts := restart.Run(simulator)

	// 4. Diagnose: typed findings with their severities.
	diagnosis := diagnose.Run(diagnose.Evidence{
		Admission:     admitted,
		Restarts:      restarts,
		Lookups:       reads,
		Trials:        simulator,
		OnNoNodePool:  sc.OnNoNodePool,
		Releases:      sc.releasesToCheck(),
		ExtraReleases: sc.ExtraReleases,
		Explains:      sc.Explains,
	})

	// 5. Advise: text and fixes. An edit is tried on stages 2 and 3 before it is offered.
	editTrials := trials{Simulator: simulator, ctx: ctx, evaluator: scenarioEvaluator, budgetCache: newBudgetCache(ctx, evaluator.Objects()), tried: map[triedEdit]editResult{}}
	advice := advise.Run(diagnosis, editTrials)
	return &stageResults{admitted: admitted, diagnosis: diagnosis, advice: advice, trials: editTrials, lookups: reads}, ctx.Err()
}

// scenario combines the settings of the Scanner and the Evaluator into the assumptions of a scan.
func (sc *Scanner) scenario(evaluator *evaluate.Evaluator) inventory.Scenario {
	scenario := evaluator.Scenario
	scenario.Namespaces = sc.podNamespaces
	scenario.Adoption = sc.Adopting
	scenario.RequireClassNodes = sc.RequireClassNodes
	scenario.AssumedSettings = sc.AssumedSettings
	return scenario
}

// Scan predicts what would happen to every added Pod and template if its Pods were created now, in
// the mode of its namespace. It fails only if ctx ends.
func (sc *Scanner) Scan(ctx context.Context, evaluator *evaluate.Evaluator) (*Scan, error) {
	results, err := sc.run(ctx, evaluator, sc.inventory, sc.scenario(evaluator))
	if err != nil {
		return nil, err
	}
	return newScan(results), nil
}

// ScanObject is like Scan for one Pod or workload, which need not have been added to the Scanner.
//
// If the Scanner has a workload with the same name, d is applied to it as an update, and the result includes its
// Pods. Unless the Evaluator has Options.Running, the object is evaluated as if it were created now.
func (sc *Scanner) ScanObject(ctx context.Context, evaluator *evaluate.Evaluator, d *manifest.Document) (*Scan, error) {
	requests, err := evaluator.Kinds.RequiredRequests(d) // at least one request, or an error
	if err != nil {
		return nil, err
	}
	if d.Object.GroupKind == state.Pod {
		requests[0].Stored = evaluator.Options.Running // a UID in a file does not prove that the Pod exists
	}

	alone, err := sc.inventory.WithOnly(d, requests)
	if err != nil {
		return nil, err
	}

	scenario := sc.scenario(evaluator)
	scenario.Namespaces = nil // no limit, so that the object is scanned in whichever namespace it is
	neverStored := d.Object.UID == ""
	scenario.Manifest = &inventory.Manifest{Document: d, Unsaved: neverStored}

	// Load the placement data now, because built-in admission needs it before the restart stage does. loadPlacement
	// caches an error, and the restart stage reports it.
	_ = sc.loadPlacement(ctx)
	results, err := sc.run(ctx, evaluator, alone, scenario)
	if err != nil {
		return nil, err
	}
	return newScan(results), nil
}

// unread returns what could not be read in the scanned namespaces.
func (s *stageResults) unread() (all []inventory.Unread) {
	for _, u := range s.admitted.Inventory.Unread {
		affectsAllNamespaces := u.Namespace == ""
		if affectsAllNamespaces || s.admitted.Cluster.Includes(u.Namespace) {
			all = append(all, u)
		}
	}
	for _, gap := range s.diagnosis.Gaps {
		all = append(all, inventory.Unread{Err: advise.GapError(gap)})
	}
	return all
}
