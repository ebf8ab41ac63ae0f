package advise

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// MaxNames is the number of names that a message lists before it is truncated.
const MaxNames = 8

// Advice is the cause of a problem, and the changes that resolve it. It is zero if there is no problem.
type Advice struct {
	Problem string    `json:"problem,omitempty"`
	Fixes   []fix.Fix `json:"fixes,omitempty"` // the best one first

	// Cause is the Problem as data, and may be zero; see Key. Quotes is the cause of another Advice that the Problem repeats.
	Cause, Quotes Cause `json:"-"`
}

func newAdvice(problem string, fixes ...fix.Fix) Advice {
	return Advice{Problem: problem, Fixes: fixes}
}

// OfVerdict returns the cause and the fixes of a verdict, without their patches.
func OfVerdict(v *review.Verdict) Advice {
	hasProblem := v.HasViolation() // a denial, or a tolerated violation
	if !hasProblem {
		return Advice{}
	}
	return Advice{Problem: cmp.Or(v.Problem, v.Message), Fixes: withoutPatches(v.Fixes), Cause: causeOfVerdict(v)}
}

// Sentence returns the cause and the recommended fix on one line.
func Sentence(a Advice) string {
	return fix.Clauses(a.Problem, fix.Recommend(a.Fixes).Joined().String())
}

// Entry is a finding with its advice, as a report lists it.
type Entry struct {
	*diagnose.Finding
	Advice  Advice
	Details []string // further causes of the same kind, such as the volumes of other replicas

	direct   Advice // the advice before withOwnerPermission and forScenario adapt it
	sentence string // direct on one line, by which the findings are sorted
}

// Explanations is the output of the advise stage: the text and the fixes of every finding. It is safe for concurrent use.
type Explanations struct {
	// Entries is sorted by reason and text. Those about Kueue explain others, so they come last.
	Entries []*Entry
	// ByWorkload has the Entries that name each workload, one of its Pods or a workload that it controls.
	ByWorkload map[*admit.Workload][]*Entry
	// Owners has the workload of each object that an Entry names.
	Owners map[inventory.Object]*admit.Workload

	cluster       *inventory.Cluster
	restarts      restarts
	awaitingData  awaitingData
	verdicts      map[*admit.Item]Advice        // of each Pod or template that violates the policy
	unschedulable map[*admit.Workload][]fix.Fix // see findFixesForUnschedulable
}

// Run advises on all findings of a Diagnosis.
func Run(d *diagnose.Diagnosis, trials Trials) *Explanations {
	a := newAdviser(d, trials)
	// This must come first: it fills a.restarts, which the fixes that advise a restart read.
	a.examineRestarts()
	r := &Explanations{
		ByWorkload:    map[*admit.Workload][]*Entry{},
		Owners:        map[inventory.Object]*admit.Workload{},
		cluster:       d.Cluster,
		restarts:      a.restarts,
		awaitingData:  findAwaitingData(d.Items),
		verdicts:      a.adviseOnVerdicts(),
		unschedulable: a.findFixesForUnschedulable(),
	}

	// Describe each finding. Pods that find no node get their fixes from one place. offer then removes the
	// patches that are not known to work.
	all := make([]Advice, len(d.Findings))
	for i, f := range d.Findings {
		advice := a.describe(f)
		advice.Cause = cmp.Or(advice.Cause, causeOfFinding(f))
		findsNoNode := f.Cause != nil && f.Kind != diagnose.DriverMissing || f.Kind == diagnose.PendingWithoutClass || f.Kind == diagnose.NoDaemonNodes
		// Only scalesFromZero promises that its class gets a node with the device, so the grant is worth mentioning.
		mayNeedGrant := f.Growth.NewKind && f.Remedy.Device != nil && f.Remedy.Forbidden != nil
		if findsNoNode || mayNeedGrant {
			advice.Fixes = a.fixesForNoNode(f.Fact)
		}
		advice.Fixes = a.offer(f.Item, advice.Fixes)
		all[i] = advice
	}
	a.withdrawConflicts()

	var aboutKueue []*Entry
	for i, f := range d.Findings {
		advice := all[i]
		if f.IsObserved() {
			advice = a.withNextStep(f.Item, advice)
		}
		advice = r.awaitingData.protect(f.Item, advice)
		direct := advice
		if f.Kind != diagnose.KeyIgnored { // a misspelled key is a fault in any class
			advice = r.withOwnerPermission(f.Item, advice)
		}

		advised := &Entry{
			Finding:  f,
			Advice:   forScenario(r.cluster, f.Group.Namespace, advice),
			Details:  detailsOf(f),
			direct:   direct,
			sentence: Sentence(direct),
		}
		if f.Kind == diagnose.QueuedByKueue {
			aboutKueue = append(aboutKueue, advised)
		} else {
			r.Entries = append(r.Entries, advised)
		}
	}

	slices.SortStableFunc(r.Entries, func(a, b *Entry) int {
		return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.sentence, b.sentence))
	})
	r.Entries = append(r.Entries, aboutKueue...)

	r.indexByWorkload(d.Admission)
	return r
}

// indexByWorkload fills ByWorkload and Owners.
func (r *Explanations) indexByWorkload(admitted *admit.Admission) {
	// Index the findings by the objects that they name. The two passes put the findings of severity Note last.
	named := map[inventory.Object][]*Entry{}
	index := func(f *Entry) {
		for _, object := range f.Objects {
			named[object] = append(named[object], f)
		}
	}
	for _, f := range r.Entries {
		if f.Severity != diagnose.Note {
			index(f)
		}
	}
	for _, f := range r.Entries {
		if f.Severity == diagnose.Note {
			index(f)
		}
	}

	attach := func(w *admit.Workload, object inventory.Object) {
		for _, f := range named[object] {
			r.Owners[object] = w
			if !slices.Contains(r.ByWorkload[w], f) {
				r.ByWorkload[w] = append(r.ByWorkload[w], f)
			}
		}
	}
	for _, it := range admitted.Items {
		attach(it.Workload, it.Object)
	}
	for _, w := range admitted.Workloads {
		attach(w, w.Object)
	}
	for _, storage := range admitted.Storage {
		attach(storage.Controller, storage.Item.Object)
	}
}

// IsAboutWorkload reports whether an Entry is about a scanned workload, and not about a release or a Namespace.
func (r *Explanations) IsAboutWorkload(e *Entry) bool {
	return slices.ContainsFunc(e.Objects, func(object inventory.Object) bool {
		w := r.Owners[object]
		return w != nil && w.Object == e.Workload
	})
}

// find returns the advice of the first finding that has one of the reasons and concerns the controller of a Pod or
// template, or nil. It skips the findings about Pending Pods that only have to be replaced, because those are no
// obstacle to a restart.
// It returns the direct advice, because the callers pass their result through forScenario themselves.
func (r *Explanations) find(it *admit.Item, reasons ...review.Reason) *Advice {
	concernsIt := func(f *diagnose.Fact) bool { return sharesController(it, f.Item) }
	for _, f := range r.ByWorkload[it.Workload] {
		replacementFits := f.Kind == diagnose.PendingUntilRecreated
		if slices.Contains(reasons, f.Reason) && !replacementFits && (concernsIt(f.Fact) || slices.ContainsFunc(f.Facts, concernsIt)) {
			return &f.direct
		}
	}
	return nil
}

// sharesController reports whether a finding about one Item of a workload says something about another. The Pods of an
// operator's resource can have unrelated controllers. A template may stand for any of them.
func sharesController(a, b *admit.Item) bool {
	controllerOf := func(it *admit.Item) string {
		ref := owners.Controller(it.PodOwners())
		if ref == nil {
			return ""
		}
		if hash := strings.LastIndex(ref.Name, "-"); hash > 0 && ref.Kind == "ReplicaSet" { // revisions of one Deployment
			return ref.Name[:hash]
		}
		return ref.Kind + "/" + ref.Name
	}
	return !a.IsPod() || !b.IsPod() || a.Workload.Template() != nil || controllerOf(a) == controllerOf(b)
}

// OnFact returns the advice of the finding that has the kind and the workload of a fact, or nil.
func (r *Explanations) OnFact(fact *diagnose.Fact) *Advice {
	for _, f := range r.ByWorkload[fact.Item.Workload] {
		if f.Kind == fact.Kind {
			return &f.Advice
		}
	}
	return nil
}

// GapError describes a gap, which is a check that the diagnosis could not make because a read failed.
func GapError(gap diagnose.Gap) error {
	check := [...]string{
		diagnose.CheckVolumes:    "bound volumes are outside their class",
		diagnose.CheckClassNodes: "every class has nodes",
		diagnose.CheckPending:    "Pods are Pending because of their class",
	}[gap.Check]
	return fmt.Errorf("cannot determine whether %s: %w", check, gap.Err)
}
