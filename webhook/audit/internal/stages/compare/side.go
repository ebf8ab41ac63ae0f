package compare

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Scan holds the results of the earlier stages for one creator.
type Scan struct {
	*diagnose.Diagnosis
	Advice    *advise.Result
	Trials    advise.Trials
	Simulator restart.Simulator
}

// Side holds what a comparison needs of the finished scans before or after a change. It does not keep the scans
// themselves in memory.
type Side struct {
	// Delivered has the class of each release, by namespace/name.
	Delivered map[string]*affinityclass.Class

	// stands has a Stand for every candidate creator, or only one if the subject's creator is known.
	stands   map[*inventory.Subject][]Stand
	releases map[inventory.Object]Stand
	unread   map[*inventory.Subject]error        // why it is not known whether its volumes are outside its class
	hints    map[*affinityclass.Class]classHints // a cache
	hasPods  map[owners.Key]bool                 // by workload
	custom   map[inventory.Object]customPolicy   // of the custom workloads without Pods
}

// NewSide returns a Side without results.
func NewSide() *Side {
	return &Side{
		Delivered: map[string]*affinityclass.Class{},
		stands:    map[*inventory.Subject][]Stand{},
		releases:  map[inventory.Object]Stand{},
		unread:    map[*inventory.Subject]error{},
		hints:     map[*affinityclass.Class]classHints{},
		hasPods:   map[owners.Key]bool{},
		custom:    map[inventory.Object]customPolicy{},
	}
}

// HasPods reports whether a scan has found Pods of a workload.
func (s *Side) HasPods(workload inventory.Object) bool { return s.hasPods[inventory.KeyOf(workload)] }

// AddScan adds the results for the next creator.
func (s *Side) AddScan(scan Scan) {
	for _, w := range scan.Workloads {
		s.addWorkload(scan, w)

		if w.Pods > 0 {
			s.hasPods[inventory.KeyOf(w.Object)] = true
		}
		if w.Release != nil && !policy.Underived(w.Release) {
			s.Delivered[inventory.ReleaseName(w.Release)] = scan.Cluster.ClassOfRelease(w.Release)
		}
	}
}

func (s *Side) addWorkload(scan Scan, w *admit.Workload) {
	common := Details{workload: new(w.Object), stall: stallOf(scan, w), failure: failureOf(scan, w)}
	obstacles := advise.NewObstacles(scan.Diagnosis, scan.Trials)

	// The Pods come first, because a template without an obstacle of its own has that of its first Pod that has one.
	ofPods := Details{}
	shared := &Details{}
	for _, it := range slices.Backward(w.Items) {
		details := common
		details.pending, details.waiting = obstacles.Describe(it)
		if it.IsPod() {
			ofPods.pending = cmp.Or(details.pending, ofPods.pending)
			ofPods.waiting = cmp.Or(details.waiting, ofPods.waiting)
		} else {
			details.pending = cmp.Or(details.pending, ofPods.pending)
			details.waiting = cmp.Or(details.waiting, ofPods.waiting)
		}

		stand := s.standOfExisting(scan, it, &details)
		addRestart(scan, it, &stand, &details)
		if details != *shared { // the Pods of a workload usually agree
			shared = new(details)
		}
		stand.Details = shared

		s.stands[it.Subject] = append(s.stands[it.Subject], stand)
		if err := scan.UnreadVolumes[it.Object]; err != nil {
			s.unread[it.Subject] = err
		}
	}
}

// stallOf returns the field stall for the Pods and templates of a workload.
func stallOf(scan Scan, w *admit.Workload) restart.CauseKind {
	if !scan.Cluster.Change.Applied {
		return scan.Simulator.StallBeforeChange(w)
	}

	for _, it := range w.Items {
		failure := scan.Restarts.Of(it).Failure
		if failure != nil && failure.Trigger == restart.NodesChange {
			return failure.Cause.Kind
		}
	}
	return ""
}

// failureOf returns the field failure for the Pods and templates of a workload.
func failureOf(scan Scan, w *admit.Workload) Regression {
	c := scan.Summaries[w].Conclusion
	if c.Outcome != diagnose.OutcomePending || c.Finding.Severity != diagnose.Problem {
		return Regression{}
	}
	return Regression{Result: c.Finding.Result(), Severity: diagnose.Problem, Reason: c.Finding.Reason}
}

// standOfExisting returns the verdict on a Pod or template, and what holds for the Pod where it runs.
func (s *Side) standOfExisting(scan Scan, it *admit.Item, details *Details) Stand {
	stand := Stand{Verdict: it.Kind, Message: it.Message}
	if it.Governed {
		stand = standOfVerdict(it.Effect, it.Review.Verdict)
		stand.Outside = it.Outside
		details.hints = s.hintsOf(scan.LimitOf(it))

		reserved := diagnose.ReservedFor(scan.Cluster, it)
		if reserved != nil && it.Before == nil { // an applied template replaces the Pod
			stand.Reserved = reserved.Name()
		}
	}

	stand.Evicted, stand.Mismatch = describeLoss(scan.Cluster, it)
	if it.Message != "" {
		details.verdict = new(scan.Advice.OnItem(it))
	}
	return stand
}

// addRestart adds what would happen to the new Pod of a Pod or template.
func addRestart(scan Scan, it *admit.Item, stand *Stand, details *Details) {
	result := scan.RestartOf(it)
	if result.Victims != nil {
		details.preempts = new(advise.OfPreemption(it, result))
		stand.Preempts = details.preempts.Problem
	}

	switch {
	case details.pending != nil:
		stand.Pending = details.pending.Sentence()
	case result.Doubt != "":
		details.unknown = new(advise.OfDoubt(result))
		details.doubted = doubtedPodOf(scan, it, stand.Class, details.hints)
		stand.Unknown = details.unknown.Problem
	}
}

func doubtedPodOf(scan Scan, it *admit.Item, class string, hints classHints) doubtedPod {
	change := scan.Cluster.Change
	onChangedNodes := len(change.Nodes) > 0 && change.Applied
	if it.Replacement == nil {
		return doubtedPod{onChangedNodes: onChangedNodes, class: class, hints: hints}
	}

	next := scan.NextPod(admit.Replica{Of: it}, admit.WithPolicy)
	spec, _ := json.Marshal(next.Spec, json.Deterministic(true)) // plain data
	return doubtedPod{onChangedNodes: onChangedNodes, specDigest: sha256.Sum256(spec)}
}

func standOfVerdict(e *admit.Effect, v *review.Verdict) Stand {
	return Stand{Verdict: e.Kind, Reason: e.Reason, Code: e.Code, Message: e.Message, Injected: e.Injected, Class: v.Facts.Class(), Release: v.Facts.Release}
}

// AddRelease adds a release, if it has a class. evaluate returns its verdict as if it were created now.
func (s *Side) AddRelease(c *inventory.Cluster, release *lineage.Object, evaluate func() review.Verdict) {
	if release.Release.Remote || release.Release.Terminating || policy.OfRelease(release).Class == "" {
		return
	}

	var v review.Verdict
	details := &Details{}
	effect := admit.Ungoverned(c, release.Namespace)
	if effect != nil {
		v = review.Verdict{Kind: effect.Kind, Message: effect.Message}
	} else {
		v = evaluate()
		effect = admit.Governed(&v)
		details.hints = s.hintsOf(nodelimit.Of(c.State.Policy(), release.Namespace, &v))
	}
	details.verdict = new(advise.OfVerdict(&v))

	stand := standOfVerdict(effect, &v)
	stand.Release = release
	stand.Details = details
	s.releases[inventory.ReleaseObject(release)] = stand
}
