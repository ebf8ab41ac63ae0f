package audit

import (
	"cmp"
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// scan holds the state of one run of the pipeline.
type scan struct {
	*Scan
	scanner   *Scanner
	evaluator *Evaluator
	diagnosis *Diagnosis
	templates templateVerdicts
	records   map[owners.Key]*WorkloadRecord
	// delivered holds the class that each release had before a change, by namespace/name.
	delivered map[string]*affinityclass.Class
	hints     map[*affinityclass.Class]classHints // a cache
	replaced  []*subject                          // existing Pods that make way for the subjects
	// changing is true if the scan is about a change of the policy, after which the user restarts whole
	// namespaces. nodesChange is true if that change includes nodes.
	changing, nodesChange bool
	unlisted              bool // the subjects of all namespaces are scanned, because their Pods may move too
	unsaved               bool // the subjects come from a manifest, not from the cluster
	// daemonPods holds the Pods that the template of a DaemonSet lacks.
	daemonPods map[*Standing][]*Standing
}

// Scan predicts what would happen to every added Pod and template if its Pods were created now, in
// the mode of its namespace. It fails only if ctx ends.
func (sc *Scanner) Scan(ctx context.Context, evaluator *Evaluator) (*Scan, error) {
	s := sc.newScan(evaluator)
	if err := s.run(ctx, sc.subjects); err != nil {
		return nil, err
	}
	releases := sc.Releases()
	for _, release := range sc.ExtraReleases {
		if _, held := sc.state.Releases().Release(release.Namespace, release.Name); !held {
			releases = append(slices.Clip(releases), release)
		}
	}
	for _, release := range releases {
		s.diagnosis.AddRelease(ctx, release, sc.isListed(targetNamespace(release)))
	}
	s.diagnosis.addUnlistedReleases(ctx)
	s.addDeniedOwners()
	s.addDeniedPods()
	s.conclude()
	return s.Scan, ctx.Err()
}

// ScanObject is like Scan for one Pod or workload, which need not have been added. Its Pods take the
// place of those of the added object with the same name. Unless the Evaluator is for running objects,
// the object is evaluated as if it were created now.
func (sc *Scanner) ScanObject(ctx context.Context, evaluator *Evaluator, d *manifest.Document) (*Scan, error) {
	requests, err := evaluator.Asked(d)
	if err != nil {
		return nil, err
	}
	like := subject{object: ObjectOf(d), uid: d.Object.UID}
	if d.Object.GroupKind == state.Pod {
		pod, _, err := ReadPod(d)
		if err != nil {
			return nil, err
		}
		like.claims, like.needs, like.generation = pod.claims, pod.needs, pod.generation
		requests[0].Stored = evaluator.options.Running // a UID in a file does not prove that the Pod exists
	} else {
		t := sc.kinds.Templates(d)
		t.controlled, t.status.Missing = false, 0
		like.templates, like.podDetails = t, t.podDetails
	}
	subjects := make([]*subject, len(requests))
	for i := range requests {
		subjects[i] = new(like)
		subjects[i].request = requests[i]
	}
	sc.loadPlacement(ctx) // the copy must not load it again
	alone := *sc
	alone.storage, alone.listed, alone.unread = nil, nil, nil
	s := alone.newScan(evaluator)
	s.unsaved = d.Object.UID == ""
	for _, each := range sc.subjects {
		if each.templates == nil && each.object.Namespace == d.Object.Namespace && (each.object == like.object || slices.Contains(sc.controllersOf(each), sc.workloads[owners.KeyOf(d.Object)])) {
			s.replaced = append(s.replaced, each)
		}
	}
	if err := s.run(ctx, subjects); err != nil {
		return nil, err
	}
	s.conclude()
	return s.Scan, nil
}

func (sc *Scanner) newScan(evaluator *Evaluator) *scan {
	d := evaluator.NewDiagnosis()
	d.Adopting, d.requireClassNodes, d.nodePools = sc.Adopting, sc.RequireClassNodes, sc.NodePools
	d.Releases, d.namespacesUnread = sc.ExtraReleases, sc.state.Unread("", state.Namespace) != nil
	d.partial, d.presentOnly = sc.partial || sc.PodsUnread(), evaluator.options.Mode == ""
	return &scan{Scan: &Scan{}, scanner: sc, evaluator: evaluator, diagnosis: d, templates: templateVerdicts{},
		changing: sc.Adopting, hints: map[*affinityclass.Class]classHints{}, daemonPods: map[*Standing][]*Standing{}}
}

// run takes the subjects through the pipeline.
func (s *scan) run(ctx context.Context, subjects []*subject) error {
	if err := s.buildWorkloads(ctx, subjects); err != nil {
		return err
	}
	s.restartWorkloads(ctx) // step 4
	for template := range maps.Clone(s.daemonPods) {
		s.collectDaemonPods(template)
	}
	s.diagnose(ctx)
	return ctx.Err()
}

// buildWorkloads runs steps 1 to 3, which give each workload its verdicts and its next Pods.
func (s *scan) buildWorkloads(ctx context.Context, subjects []*subject) error {
	s.selectSubjects(subjects)
	s.admitAll(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	s.admitWithMutations(ctx)
	s.groupByWorkload()
	for _, record := range s.Workloads {
		s.findReplacements(record)
		if len(record.Standings) > 0 {
			s.buildDaemonPods(ctx, record)
		}
	}
	return ctx.Err()
}

// selectSubjects starts a Standing for each subject in the scanned namespaces, ordered by kind. It
// skips a Pod that is about to end, because its replacement is evaluated separately.
func (s *scan) selectSubjects(subjects []*subject) {
	subjects = slices.DeleteFunc(slices.Clone(subjects), func(each *subject) bool {
		return each.absent || !s.unlisted && !s.scanner.isListed(each.object.Namespace) || each.endsSoon(s.evaluator.options.Now)
	})
	kinds, byKind := s.scanner.kinds.WorkloadKinds(), map[schema.GroupKind][]*subject{}
	for _, each := range subjects {
		kind := state.Pod
		if each.templates != nil {
			kind = each.templates.Owner.Object.GroupKind
		}
		byKind[kind] = append(byKind[kind], each)
	}
	s.all = make([]Standing, 0, len(subjects))
	for _, kind := range append(kinds, state.Pod) {
		for _, each := range byKind[kind] {
			s.all = append(s.all, Standing{Object: each.object, Node: each.node, subject: each})
		}
	}
}

const workers = 16 // concurrent evaluations; most of the time is spent waiting for owner reads

// admitAll sets the verdict of every Standing. Pods that share a request share a verdict too, unless
// its text would name each of them.
func (s *scan) admitAll(ctx context.Context) {
	var starts []int
	for at := range s.all {
		if at == 0 || s.all[at].subject.request != s.all[at-1].subject.request {
			starts = append(starts, at)
		}
	}
	starts = append(starts, len(s.all))
	workqueue.ParallelizeUntil(ctx, workers, len(starts)-1, func(n int) {
		var shared Standing // the fields that do not depend on the node
		var outside func(node string) bool
		for at := starts[n]; at < starts[n+1]; at++ {
			st, e := &s.all[at], shared.evaluation
			if e == nil || e.request.Pod.Metadata.GenerateName == "" && (e.verdict.Wrong() || len(e.verdict.Warnings) > 0) {
				shared = s.standingOf(st.subject, s.evaluatorFor(st.subject).admit(ctx, s.withLikelyPin(st.subject)))
				outside = outsideChecker(s.scanner.state, st.Object.Namespace, &shared.evaluation.verdict)
			}
			shared.Object, shared.Node, shared.subject = st.Object, st.Node, st.subject
			shared.Outside = st.Node != "" && shared.evaluation.request.Template == nil && outside(st.Node) // an applied template replaces the Pod
			*st = shared
		}
	})
}

func (s *scan) standingOf(of *subject, e *evaluation) Standing {
	st := Standing{Stand: standOf(&e.verdict), Source: SourceOf(&e.verdict), evaluation: e}
	if t := of.templates; t != nil {
		st.Path, st.Missing, st.Idle = e.request.Template.Path, t.status.Missing, t.status.Idle
	} else if e.request.Stored {
		st.Outdated, st.Gated = s.evaluator.PredatesInjection(&e.request.Pod, &e.verdict), podrequest.IsGated(e.request)
	}
	instead, ungoverned := s.evaluator.ungovernedVerdict(of.object.Namespace)
	reachesReserved := e.verdict.Facts.ReservedNodesOnly && e.verdict.Wrong()
	if ungoverned && !reachesReserved || e.verdict.Reason == review.NodeAgent {
		st.Verdict, st.Reason, st.Code, st.Message, st.Injected = instead.Kind, "", 0, instead.Message, false
	}
	return st
}

func standOf(v *review.Verdict) Stand {
	return Stand{Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Class: v.Facts.Class(), Message: v.Message, Injected: v.Facts.Injection != nil, Release: v.Facts.Release}
}

// ungovernedVerdict returns a verdict without a reason, and true, if the namespace is not governed
// or could not be read.
func (e *Evaluator) ungovernedVerdict(namespace string) (review.Verdict, bool) {
	if _, known := state.Object[*corev1.Namespace](e.state, state.Namespace, types.NamespacedName{Name: namespace}); !known && e.options.Mode == "" {
		return review.Verdict{Kind: review.Unknown, Message: "cannot determine whether its namespace is governed: Namespace " + namespace + " was not read"}, true
	}
	_, governed := e.Mode(namespace)
	return review.Verdict{Kind: review.NotGoverned}, !governed
}

// groupByWorkload creates the records, and counts what is observed.
func (s *scan) groupByWorkload() {
	records := map[owners.Key]*WorkloadRecord{}
	s.records = records
	for at := range s.all {
		st := &s.all[at]
		object, owner, v := st.evaluation.top, st.evaluation.topOwner, &st.evaluation.verdict
		if object == (Object{}) {
			object = st.Object
		}
		key := object.key()
		if t := st.subject.request.Template; t != nil && object == st.Object && st.isPod() { // an applied template replaces the Pod
			key = owners.KeyOf(t.Owner)
		}
		if t := s.scanner.workloads[key]; t != nil {
			object, owner = ObjectOf(&t.Owner), t.Owner.Object
		}
		if records[key] == nil {
			records[key] = &WorkloadRecord{Object: object, Owner: owner, Observed: Observed{Idle: true}, unsaved: s.unsaved}
			s.Workloads = append(s.Workloads, records[key])
		}
		record := records[key]
		st.Workload, record.Release = record, cmp.Or(record.Release, st.Release)
		if t := st.subject.templates; t != nil {
			s.templates.add(t, v)
			record.workloads = append(record.workloads, t)
			if s.templates.repeatsController(t, v) {
				record.Observed.Missing = max(record.Observed.Missing, st.Missing)
				continue
			}
		}
		s.Standings, record.Standings = append(s.Standings, st), append(record.Standings, st)
		record.observe(st)
	}
}

func (r *WorkloadRecord) observe(st *Standing) {
	for _, class := range st.evaluation.verdict.Facts.Classes {
		if !slices.Contains(r.Classes, class) {
			r.Classes = append(r.Classes, class)
		}
	}
	seen := &r.Observed
	seen.Missing, seen.Idle = max(seen.Missing, st.Missing), seen.Idle && st.Idle
	if st.isPod() {
		seen.Pods++
	}
	if st.Gated {
		seen.Gated++
	} else if st.isUnschedulable() {
		seen.Pending++
	}
}

func (s *Standing) isUnschedulable() bool { return s.Node == "" && s.subject.unschedulable != "" }

// diagnose looks for the problems that verdicts do not show. A Diagnosis needs the Pods first.
func (s *scan) diagnose(ctx context.Context) {
	d := s.diagnosis
	for at := range s.all {
		if st := &s.all[at]; st.isPod() {
			pod := Pod{Pod: st.subject.request.Pod, Namespace: st.Object.Namespace, Node: st.Node, podDetails: st.subject.podDetails}
			if pod.Metadata.Name = st.Object.Name; st.unfit != nil {
				pod.unschedulable = "" // addUnfit knows the cause
			}
			if st.unfit != nil && st.unfit.blame == blameOther && st.Node == "" { // no class keeps it from its volumes
				d.markClaimed(&pod)
				pod.claims = nil
			}
			st.Stranded = d.AddPod(ctx, &pod, &st.evaluation.verdict)
		}
	}
	for at := range s.all {
		if st := &s.all[at]; !st.isPod() {
			d.AddTemplate(ctx, st.subject.templates, &st.evaluation.verdict)
		}
	}
	for _, t := range s.scanner.storage {
		if s.scanner.isListed(t.Owner.Object.Namespace) {
			d.AddControlled(ctx, t)
		}
	}
	for _, st := range s.Standings {
		d.addUnfit(st)
		d.addUnsafe(st)
	}
	for _, record := range s.Workloads {
		s.addNotSpread(record)
		s.addBlocksRecovery(record)
		s.addOutdatedTemplate(record)
	}
	s.mergeByWorkload(ctx)
}

// conclude sets the outcome and the findings of each workload.
func (s *scan) conclude() {
	for _, record := range s.Workloads {
		s.setOutcome(record)
	}
	for _, problem := range s.diagnosis.Problems() {
		if problem.Severity == SeverityNote {
			s.Notes = append(s.Notes, problem)
		} else {
			s.Problems = append(s.Problems, problem)
		}
	}
	named := map[Object][]*Problem{}
	for _, problems := range [][]Problem{s.Problems, s.Notes} {
		for i := range problems {
			for _, object := range problems[i].Objects {
				named[object] = append(named[object], &problems[i])
			}
		}
	}
	attach := func(record *WorkloadRecord, object Object) {
		for _, problem := range named[object] {
			if record.members == nil {
				record.members = map[Object]bool{}
			}
			if record.members[object] = true; !slices.Contains(record.Problems, problem) {
				record.Problems = append(record.Problems, problem)
			}
		}
	}
	for at := range s.all {
		attach(s.all[at].Workload, s.all[at].Object)
	}
	for _, record := range s.Workloads {
		attach(record, record.Object)
	}
	for _, t := range s.scanner.storage {
		controllers := append([]*Templates{t}, s.scanner.controllersAbove(t.Owner.Object.Namespace, t.Owner.Object.Owners)...)
		if record := s.records[controllers[len(controllers)-1].key()]; record != nil {
			attach(record, ObjectOf(&t.Owner))
		}
	}
	for _, record := range s.Workloads {
		record.classify()
	}
	for _, u := range s.scanner.unread {
		if u.namespace == "" || s.scanner.isListed(u.namespace) {
			s.unread = append(s.unread, u)
		}
	}
	for _, err := range s.diagnosis.unread {
		s.unread = append(s.unread, unreadInput{"", err})
	}
	for _, u := range s.unread {
		s.Unread = append(s.Unread, u.err)
	}
}

// setOutcome finds the worst prediction of a workload, and lets a recent denial outrank it.
func (s *scan) setOutcome(record *WorkloadRecord) {
	order := []Outcome{"", OutcomeRuns, OutcomeUnknown, OutcomePending, OutcomeDenied}
	for _, st := range record.Standings {
		if outcome := s.outcomeOf(st); slices.Index(order, outcome) > slices.Index(order, record.Outcome) {
			record.Outcome, record.Worst = outcome, st
		}
	}
	// A gated Pod without an owner is evaluated exactly as the server will, so an earlier denial adds nothing.
	isBarePod := record.Object.Kind == state.Pod.Kind
	if seen := &record.Observed; !isBarePod && record.Worst != nil && record.Worst.Reason != "" && seen.Missing+seen.Gated > 0 {
		seen.Denial = s.scanner.denials[Object{Kind: record.Object.Kind, Namespace: record.Object.Namespace, Name: record.Object.Name}]
		if seen.Denial != nil && record.Outcome != OutcomeDenied && !record.Worst.isRefused() {
			record.Outcome = OutcomeDenied
			s.diagnosis.addObservedDenial(record)
		}
		if seen.Missing > 0 && record.Outcome != OutcomeDenied {
			s.addMissingPods(record)
		}
	}
}

func (s *scan) outcomeOf(st *Standing) Outcome {
	switch {
	case st.isRefused():
		return OutcomeDenied
	case st.unfit != nil && st.unfit.noDaemonNodes && st.unfit.blame == blameOther:
		return OutcomeRuns // it wants no Pods
	case st.unfit != nil || st.Stranded || st.isUnschedulable():
		return OutcomePending
	case st.Verdict == review.Unknown || st.doubt != "" || s.scanner.state.Unread("", state.Node) != nil:
		return OutcomeUnknown
	}
	return OutcomeRuns
}

// isRefused reports whether the server denies the Pod. It does so too if it may not read the owner.
func (s *Standing) isRefused() bool {
	return s.Verdict == review.Denied || s.Verdict == review.Unknown && s.RefusedOwner() != ""
}

// Lineage walks the owners of the object of s. It returns that object and the outcome of the walk.
func (sc *Scanner) Lineage(ctx context.Context, d *Evaluator, s *Standing) (*lineage.Object, lineage.Outcome) {
	start := s.subject.request.Subject()
	if s.subject.request.Template == nil {
		start.Name, start.UID = s.Object.Name, s.subject.uid // the request may be shared with a sibling Pod
	}
	return start, d.Lineage(ctx, start)
}
