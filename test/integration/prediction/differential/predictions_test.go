package differential_test

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file reads what affinityctl predicts from its JSON output. It imports none of the report types,
// so that AFFINITYCLASS_TEST_CLI can name the affinityctl of another release.

// prediction holds the workloads of which a command says that they will not run, by their keys.
type prediction struct {
	alarms     map[string]outcome
	reasons    map[string]string // of the alarms of status
	emptyClass map[string]bool   // the workloads with a warning that their class has no node
	failed     bool              // the exit status is 1
	// hasOtherFinding is true if impact reports a result for which it fails although new Pods would run.
	hasOtherFinding bool
	losses          []loss
}

type objectName struct{ Namespace, Name string }

// workloadName finds the name of a workload in that of its Pod, ReplicaSet or claim.
var workloadName = regexp.MustCompile(`w\d+`)

func (o objectName) workloadKey() string { return o.Namespace + "/" + workloadName.FindString(o.Name) }

// add records an alarm. A denial outranks the others, because a denied Pod is never scheduled.
func (p *prediction) add(object objectName, kind, message string) {
	if key := object.workloadKey(); kind != "" && p.alarms[key].kind != denied {
		p.alarms[key] = outcome{kind: kind, detail: message}
	}
}

func ofVerdict(verdict string) string {
	return map[string]string{"Denied": denied, "Unknown": unknown}[verdict]
}

// ofProblem returns the outcome that the reason of a problem stands for.
func ofProblem(reason string) string {
	if slices.Contains([]string{"PendingInClass", "VolumeOutsideClass", "NoNodeInClass"}, reason) {
		return pending
	}
	return denied
}

type auditReport struct {
	Releases []struct {
		Namespace           string
		Findings, Workloads []struct{ Pod, Name, Verdict, Message string }
		Problems            []struct {
			Reason, Severity, Message string
			Objects                   []objectName
		}
	}
}

func (p *prediction) addAudit(report *auditReport) {
	for _, release := range report.Releases {
		for _, f := range slices.Concat(release.Findings, release.Workloads) {
			p.add(objectName{release.Namespace, cmp.Or(f.Pod, f.Name)}, ofVerdict(f.Verdict), f.Message)
		}
		for _, problem := range release.Problems {
			if problem.Severity == "problem" || problem.Severity == "" && ofProblem(problem.Reason) == pending {
				for _, object := range problem.Objects {
					p.add(object, ofProblem(problem.Reason), problem.Message)
				}
			}
		}
	}
}

type conclusions []struct{ Result string }

// hasOtherFinding reports whether a workload has a result for which impact fails although new Pods would run.
func (all conclusions) hasOtherFinding() bool {
	for _, c := range all {
		if slices.Contains([]string{"Evicted", "Mismatched", "Stale", "Tolerated"}, c.Result) {
			return true
		}
	}
	return false
}

type impactReport struct {
	Findings    []finding
	Conclusions conclusions
	Changes     []struct {
		Object        objectName
		Before, After struct{ Verdict, Message, Pending string }
	}
}

func (p *prediction) addImpact(report *impactReport) {
	for _, change := range report.Changes {
		if change.Before.Verdict != "Denied" || change.After.Verdict != "Denied" { // a gated Pod stays denied until it is deleted
			p.add(change.Object, ofVerdict(change.After.Verdict), change.After.Message)
		}
		if change.After.Pending != "" && change.Before.Pending == "" {
			p.add(change.Object, pending, change.After.Pending)
		}
	}
}

// predict runs the command that predicts a change.
func (c *cluster) predict(n *namespace, change change) prediction {
	c.t.Helper()
	p := prediction{alarms: map[string]outcome{}}
	if change.command != nil {
		var report struct {
			Audit, Blocking auditReport
			Stranded        impactReport
		}
		p.failed = c.affinityctl(nil, &report, change.command...)
		p.addAudit(&report.Audit)
		p.addAudit(&report.Blocking)
		p.addImpact(&report.Stranded)
		return p
	}
	var report impactReport
	p.failed = c.affinityctl(c.manifest(change), &report, "impact", "-f", "-", "-n", n.object.Name)
	p.addImpact(&report)
	p.hasOtherFinding = report.Conclusions.hasOtherFinding()
	p.losses = c.readLosses(report.Findings)
	return p
}

// manifest returns the objects as they will be after the change.
func (c *cluster) manifest(change change) []byte {
	c.t.Helper()
	var edited []client.Object
	for _, e := range change.edits {
		if !slices.Contains(edited, e.object) {
			c.refresh(e.object)
			edited = append(edited, e.object)
		}
		e.apply()
		kind, err := c.api.GroupVersionKindFor(e.object)
		objects.Must(c.t, err)
		e.object.GetObjectKind().SetGroupVersionKind(kind)
	}
	text, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": edited})
	objects.Must(c.t, err)
	return text
}

// status returns the workloads that status reports as problems.
func (c *cluster) status() prediction {
	c.t.Helper()
	var report struct {
		Checks []struct {
			Name     string
			Findings []struct {
				Result, Reason, Message string
				Object                  objectName
				Objects                 []objectName
			}
		}
	}
	p := prediction{alarms: map[string]outcome{}, emptyClass: map[string]bool{}, reasons: map[string]string{}, failed: c.affinityctl(nil, &report, "status", "-A")}
	for _, check := range report.Checks {
		for _, f := range check.Findings {
			switch {
			case check.Name != "workloads":
			case f.Result == "Problem":
				for _, object := range append(f.Objects, f.Object) {
					p.add(object, ofProblem(f.Reason), f.Message)
					p.reasons[object.workloadKey()] = f.Reason
				}
			case f.Reason == "NoNodeInClass":
				for _, object := range append(f.Objects, f.Object) {
					p.emptyClass[object.workloadKey()] = true
				}
			case f.Result == "Unknown":
				p.add(f.Object, unknown, f.Message)
			}
		}
	}
	return p
}

// affinityctl decodes the output of a command, and reports whether its exit status is 1.
func (c *cluster) affinityctl(stdin []byte, report any, args ...string) bool {
	c.t.Helper()
	result := c.shell(admin, "affinityctl "+strings.Join(args, " ")+" -o json", stdin)
	if err := json.Unmarshal([]byte(result.stdout), report); err != nil || result.status > 1 {
		c.t.Fatalf("affinityctl %v: %v: %+v", args, err, result)
	}
	return result.status == 1
}
