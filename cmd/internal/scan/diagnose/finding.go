package diagnose

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Finding is one fault of a workload or release.
type Finding struct {
	// Fact is the entry of Facts that shows the fault best; see exampleRank.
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

// Fact is a fault of one object. Most fields are set only for some values of Kind, which their comments name.
type Fact struct {
	Kind    Kind
	Item    *admit.Item        // the Pod or template, if it is about one
	Limit   nodelimit.Limit    // the nodes that the policy allows Item, if the fault concerns them
	Restart restart.Prediction // set if the simulation shows the fault

	// These are for the kinds in which a Pod finds no node, such as NoFit.
	Cause    *restart.Cause   // why it finds none; may be nil
	Remedy   Remedy           // what would give it one
	Observed bool             // the Pod is Pending now, for that Cause
	Volume   *volume.Conflict // VolumeUnreachable
	Claim    string           // a claim whose volume rules out suitable nodes; for AwaitsVolume, one without a volume
	Growth   Growth           // whether an autoscaler may add a node
	Cordoned []string         // the nodes that would suit it, if their cordon is the cause
	// HasPinnedVolume is true if the Cause is a volume, and the Pod has a bound one that only some nodes can reach.
	HasPinnedVolume bool

	Class   *affinityclass.Class // OnReservedNode, Stale: the class for which the nodes are reserved
	Node    string               // DriverMissing: the node that lacks the driver
	Err     error                // in a Conclusion: the failed read that makes a prediction unknown
	Mistake *review.Mistake      // ReleaseKeyMistake, and KeyIgnored unless Source is set
	Source  string               // KeyIgnored, NamespaceUngoverned: where the ignored class is named, in the verdict's words
	Event   *corev1.Event        // the kinds about Pods that were not created, such as CreateFailed: the denial, if any
	Failure string               // the same kinds: the controller's message, if any
	Spread  *Spread              // Skewed, SingleDomain
	Queue   *Queue               // QueuedByKueue
	Release *ReleaseFact         // the kinds about a release, except ReleaseKeyMistake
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

// newFinding returns a Finding with one fact. It does not add it to d.Findings.
func (d *Diagnosis) newFinding(f *Fact, group Group, objects ...inventory.Object) *Finding {
	reason, severity := classify(f, &d.Cluster.Scenario)
	return &Finding{Fact: f, Facts: []*Fact{f}, Reason: reason, Severity: severity, Group: group, Objects: objects}
}

// addFinding adds a Finding that is never merged with another.
func (d *Diagnosis) addFinding(f Fact, group Group, objects ...inventory.Object) *Finding {
	finding := d.newFinding(&f, group, objects...)
	d.Findings = append(d.Findings, finding)
	return finding
}

// add merges a fact about a Pod or template into the Finding that has the same findingKey. It creates that
// Finding if there is none.
func (d *Diagnosis) add(f Fact) {
	it := f.Item
	reason, severity := classify(&f, &d.Cluster.Scenario)

	workload := it.Object // an object without a workload stands for itself
	if it.Workload != nil {
		workload = it.Workload.Object
	}
	key := findingKey{
		workload: workload,
		group:    GroupOf(it.Object.Namespace, it.Current().Review.Verdict),
		reason:   reason,
		field:    ignoredFieldOf(&f),
	}

	finding := d.byKey[key]
	if finding == nil {
		finding = &Finding{Fact: &f, Reason: reason, Group: key.group, Workload: key.workload}
		d.byKey[key] = finding
		d.Findings = append(d.Findings, finding)
	}

	finding.Facts = append(finding.Facts, &f)
	finding.Severity = worseSeverity(finding.Severity, severity)
	if d.exampleRank(it, key.workload) > d.exampleRank(finding.Item, key.workload) {
		finding.Fact = &f
	}

	entry := findingObject{finding, it.Object}
	if !d.listed[entry] {
		d.listed[entry] = true
		finding.Objects = append(finding.Objects, it.Object)
	}
}

// ignoredFieldOf identifies the ignored label or annotation that a fact is about. It returns "" for other facts.
func ignoredFieldOf(f *Fact) string {
	switch {
	case f.Mistake != nil:
		// The path below metadata is the same in a template and in its Pods.
		_, belowMetadata, _ := strings.Cut(f.Mistake.Field, "metadata.")
		return belowMetadata
	case f.Kind == KeyIgnored:
		return f.Source
	}
	return ""
}

// exampleRank says how well the fact about an object illustrates the Finding of its workload. A Pending Pod ranks
// highest, because it shows what happens. The template is next, because it shows what to change.
func (d *Diagnosis) exampleRank(it *admit.Item, workload inventory.Object) int {
	switch {
	case d.Restarts.Of(it).Phase == restart.Pending && it.IsUnschedulable():
		return 2
	case it.Object == workload:
		return 1
	}
	return 0
}

func (d *Diagnosis) addGap(check Check, err error) {
	if !slices.ContainsFunc(d.Gaps, func(g Gap) bool { return g.Check == check && g.Err.Error() == err.Error() }) {
		d.Gaps = append(d.Gaps, Gap{check, err})
	}
}
