package diagnose

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Finding is one fault of a workload or release.
type Finding struct {
	// Fact is the one of Facts that shows the fault best.
	*Fact
	Facts    []*Fact
	Reason   review.Reason
	Severity Severity // the highest of its Facts
	Group    Group
	Workload inventory.Object // zero unless the Objects belong to one workload
	Objects  []inventory.Object
	// Private is true if the finding names objects of another namespace than that of its Group.
	Private bool
}

// Fact is a fault of one object. Its Kind says which of the other fields are set.
type Fact struct {
	Kind    Kind
	Item    *admit.Item // the Pod or template, if it is about one
	Limit   nodelimit.Limit
	Restart restart.Result // set if the simulation shows the fault

	Cause    *restart.Cause // why a Pod finds no node
	Observed bool           // the Pod is Pending now, for that Cause
	Volume   *volume.Conflict
	Claim    string   // the PersistentVolumeClaim that has no volume yet
	Pools    []string // the node pools that may add a node; empty if the class has scalesFromZero
	// HasPinnedVolume is true if the Cause is a volume, and the Pod has a bound one that only some nodes can reach.
	HasPinnedVolume bool

	Class   *affinityclass.Class // for which the Pod's node is reserved
	Err     error                // the failed read that makes a prediction unknown
	Mistake *review.Mistake
	Source  string // where an ignored class is named, as the verdict describes it
	Event   *corev1.Event
	Failure string // the controller's message about a Pod that it could not create
	Spread  *Spread
	Queue   *Queue
	Release *ReleaseFact
}

// Group identifies the entry of an audit that lists a finding.
type Group struct{ Namespace, Release, Class, Source string }

// GroupOf returns the Group of an object that has the verdict.
func GroupOf(namespace string, v *review.Verdict) Group {
	return Group{namespace, inventory.ReleaseName(v.Facts.Release), v.Facts.Class(), admit.SourceOf(v)}
}

// Gap is a check that could not be made, because its input was not read.
type Gap struct {
	Check Check
	Err   error
}

// Check identifies what a Gap leaves open.
type Check int

// The checks.
const (
	CheckVolumes    Check = iota // whether bound volumes are outside their class
	CheckClassNodes              // whether every class has nodes
	CheckPending                 // whether Pods are Pending because of their class
)

// findingSet merges the facts about the Pods and templates of a workload into one Finding for each reason.
type findingSet struct {
	Findings []*Finding
	Gaps     []Gap

	scenario *inventory.Scenario
	restarts restart.Results
	byKey    map[findingKey]*Finding
	listed   map[findingObject]bool
}

type findingKey struct {
	workload inventory.Object
	group    Group
	reason   review.Reason
	field    string // each ignored label or annotation gets its own Finding
}

type findingObject struct {
	finding *Finding
	object  inventory.Object
}

func (s *findingSet) newFinding(f *Fact, group Group, objects ...inventory.Object) *Finding {
	reason, severity := classify(f, s.scenario)
	return &Finding{Fact: f, Facts: []*Fact{f}, Reason: reason, Severity: severity, Group: group, Objects: objects}
}

// addFinding adds a Finding that is never merged with another.
func (s *findingSet) addFinding(f Fact, group Group, objects ...inventory.Object) *Finding {
	finding := s.newFinding(&f, group, objects...)
	s.Findings = append(s.Findings, finding)
	return finding
}

// add adds a fact about a Pod or template to the Finding of its workload.
func (s *findingSet) add(f Fact) {
	it := f.Item
	reason, severity := classify(&f, s.scenario)

	key := findingKey{workload: it.Object, group: GroupOf(it.Object.Namespace, it.Review.Verdict), reason: reason}
	if it.Workload != nil {
		key.workload = it.Workload.Object
	}
	if f.Mistake != nil {
		_, key.field, _ = strings.Cut(f.Mistake.Field, "metadata.") // the same in a template and in its Pods
	}
	if f.Kind == KeyIgnored && f.Mistake == nil {
		key.field = f.Source
	}

	finding := s.byKey[key]
	if finding == nil {
		finding = &Finding{Fact: &f, Reason: reason, Group: key.group, Workload: key.workload}
		s.byKey[key] = finding
		s.Findings = append(s.Findings, finding)
	}

	finding.Facts = append(finding.Facts, &f)
	finding.Severity = max(finding.Severity, severity)
	if s.exampleRank(it, key.workload) > s.exampleRank(finding.Item, key.workload) {
		finding.Fact = &f
	}

	entry := findingObject{finding, it.Object}
	if !s.listed[entry] {
		s.listed[entry] = true
		finding.Objects = append(finding.Objects, it.Object)
	}
}

// exampleRank orders the objects whose fact can stand for a workload: a Pending Pod shows what happens, and a template
// shows what to change.
func (s *findingSet) exampleRank(it *admit.Item, workload inventory.Object) int {
	switch {
	case s.restarts.Of(it).Outcome == restart.Pending && it.IsUnschedulable():
		return 2
	case it.Object == workload:
		return 1
	}
	return 0
}

func (s *findingSet) addGap(check Check, err error) {
	if !slices.ContainsFunc(s.Gaps, func(g Gap) bool { return g.Check == check && g.Err.Error() == err.Error() }) {
		s.Gaps = append(s.Gaps, Gap{check, err})
	}
}
