package differential_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file asks affinityctl about a scenario.

// answer holds what one command says, by workload key.
type answer struct {
	// denied, pending, unknown and preempts hold messages.
	denied, pending, unknown, preempts map[string]string
	capacity                           map[string]string // the warnings about a lack of room
	pendingBefore                      map[string]bool   // it would stay Pending without the change too
	evicted                            map[string]string
	failed                             bool // the exit status is 1
	// isBlocked is true if status says that the policy keeps a workload from running.
	isBlocked bool
	// hasOtherFinding is true if impact or adopt --undo reports a result for which it fails although new Pods would run.
	hasOtherFinding bool
	losses          []loss
}

func (s *scenario) answerOf(command string) *answer {
	if s.answers[command] == nil {
		s.answers[command] = &answer{
			denied: map[string]string{}, pending: map[string]string{}, unknown: map[string]string{}, preempts: map[string]string{},
			pendingBefore: map[string]bool{}, evicted: map[string]string{}, capacity: map[string]string{},
		}
	}
	return s.answers[command]
}

// alarm returns why a workload is said to fail, or "".
func (a *answer) alarm(key string) string { return a.denied[key] + a.pending[key] }

func (a *answer) describe(key string) string {
	return cmp.Or(a.alarm(key), a.unknown[key], a.preempts[key], a.capacity[key], "safe")
}

// warnsOfPreemption reports whether one of the warnings about room is that Pods may be preempted.
func (a *answer) warnsOfPreemption() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(a.capacity)), func(warning string) bool { return strings.Contains(warning, "lower priority") })
}

func (o objectName) key() string { return o.Namespace + "/" + o.Name }

func note(messages map[string]string, workload objectName, message string) {
	if message != "" {
		messages[workload.key()] += message + " "
	}
}

func (a *answer) addVerdict(workload objectName, verdict, message string) {
	switch verdict {
	case "Denied":
		note(a.denied, workload, message)
	case "Unknown":
		note(a.unknown, workload, message)
	}
}

func (a *answer) addProblem(workload objectName, reason, severity, message string) {
	isWarning := strings.EqualFold(severity, "warning")
	switch reason {
	case "MayLackRoom":
		note(a.capacity, workload, message)
	case "PendingInClass", "VolumeOutsideClass", "NoNodeInClass", "MayStayPending", "RejectedByAdmission":
		note(a.pending, workload, message)
		if isWarning && strings.Contains(message, "whatever its class") {
			a.pendingBefore[workload.key()] = true
		}
	case "SchedulingUnknown":
		note(a.unknown, workload, message)
	case "WouldPreempt":
		if isWarning {
			note(a.capacity, workload, message)
		} else {
			note(a.preempts, workload, message)
		}
	}
}

type changesReport struct {
	Findings    []finding
	Conclusions conclusions
	Changes     []struct {
		Workload      objectName
		Before, After struct{ Verdict, Message, Pending, Unknown, Preempts, Capacity, Evicted string }
	}
}

func (a *answer) addChanges(report *changesReport) {
	a.hasOtherFinding = report.Conclusions.hasOtherFinding()
	for _, change := range report.Changes {
		note(a.evicted, change.Workload, change.After.Evicted)
		a.addVerdict(change.Workload, change.After.Verdict, change.After.Message)
		note(a.pending, change.Workload, change.After.Pending)
		note(a.unknown, change.Workload, change.After.Unknown)
		note(a.preempts, change.Workload, change.After.Preempts)
		note(a.capacity, change.Workload, change.After.Capacity)
		if change.Before.Pending != "" {
			a.pendingBefore[change.Workload.key()] = true
		}
	}
}

// statusWithSettings names the answer of status about settings that are not installed yet.
const statusWithSettings = "status with assumed settings"

// predictScenario asks impact, and adopt if the change is one that it makes. Only status predicts a change of
// the settings.
func (c *cluster) predictScenario(s *scenario) {
	c.t.Helper()
	s.answers = map[string]*answer{}
	if s.changesSettings() {
		c.readStatus(s, statusWithSettings, s.settings.flags()...)
		return
	}

	c.writeChange(s)
	// Accept a possible lack of room, so that the gate's score tells it from a certain failure.
	args := []string{"impact", "-f", s.changeFile, "--fail-on=-capacity"}
	if len(s.namespaces) == 1 {
		args = append(args, "-n", s.namespaces[0])
	}
	var changes changesReport
	a := s.answerOf("impact")
	a.failed = c.ask(s, admin, &changes, args...)
	a.addChanges(&changes)
	a.losses = c.readLosses(changes.Findings)

	if args = c.adoptionArgs(s); args == nil {
		return
	}
	var report struct {
		Stranded               changesReport
		LosesPods, MayLackRoom []struct{}
		Audit                  struct {
			Releases []struct {
				Namespace string
				Workloads []struct{ Name, Verdict, Message string }
				Findings  []struct {
					Workload         objectName
					Verdict, Message string
				}
				Problems []struct {
					Workload                  objectName
					Reason, Severity, Message string
				}
			}
		}
	}
	a = s.answerOf(args[0] + " " + args[2])
	a.failed = c.ask(s, admin, &report, args...)
	a.addChanges(&report.Stranded)
	a.hasOtherFinding = len(report.LosesPods)+len(report.MayLackRoom) > 0
	for _, release := range report.Audit.Releases {
		for _, w := range release.Workloads {
			a.addVerdict(objectName{release.Namespace, w.Name}, w.Verdict, w.Message)
		}
		for _, f := range release.Findings {
			a.addVerdict(f.Workload, f.Verdict, f.Message)
		}
		for _, p := range release.Problems {
			a.addProblem(p.Workload, p.Reason, p.Severity, p.Message)
		}
	}
}

// adoptionArgs returns the adopt command that makes the change of a scenario, or nil if there is none.
func (c *cluster) adoptionArgs(s *scenario) []string {
	c.t.Helper()
	if len(s.change) != 1 || len(s.namespaces) != 1 || s.change[0].GetKind() != "Namespace" {
		return nil
	}
	stored, after := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.change[0].GetName()}}, s.change[0].GetLabels()
	c.refresh(stored)
	delete(stored.Annotations, corev1.LastAppliedConfigAnnotation)
	switch governed := stored.Labels[policy.EnforceLabel] != ""; {
	case !maps.Equal(stored.Annotations, s.change[0].GetAnnotations()):
	case !governed && after[policy.EnforceLabel] == "deny" && after[policy.InjectLabel] == "true":
		return []string{"adopt", stored.Name, "--inject"}
	case governed && after[policy.EnforceLabel] == "":
		return []string{"adopt", stored.Name, "--undo"}
	}
	return nil
}

// isGoverned reports whether a namespace of a scenario is governed now.
func (c *cluster) isGoverned(s *scenario) bool {
	c.t.Helper()
	if s.settings != nil {
		return true
	}
	return slices.ContainsFunc(s.namespaces, func(name string) bool {
		stored := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
		c.refresh(stored)
		return stored.Labels[policy.EnforceLabel] != ""
	})
}

// askStatus asks status after the change and before the restart. It predicts the restart of the workloads
// that have yet to move into their class. After a change to Nodes or workloads, the test
// restarts others too and some have already moved, so only its commands are tested.
func (c *cluster) askStatus(s *scenario) {
	c.t.Helper()
	if len(s.namespaces) != 1 && s.settings == nil {
		return
	}
	if s.changesNodes() || slices.ContainsFunc(s.change, isWorkload) {
		c.ask(s, admin, nil, "status", "-n", s.namespaces[0])
		return
	}
	c.readStatus(s, "status")
}

// readStatus runs status for the namespaces of a scenario, and stores its answer under a name.
func (c *cluster) readStatus(s *scenario, name string, flags ...string) {
	c.t.Helper()
	var report struct {
		Blocked []struct {
			Object  objectName
			Message string
		}
		Checks []struct {
			Findings []struct {
				Workload                objectName
				Reason, Result, Message string
			}
		}
	}
	if len(s.namespaces) == 1 {
		flags = append(flags, "-n", s.namespaces[0])
	}
	a := s.answerOf(name)
	a.failed = c.ask(s, admin, &report, append([]string{"status"}, flags...)...)
	for _, b := range report.Blocked {
		note(a.denied, b.Object, b.Message)
		a.isBlocked = true
	}
	for _, check := range report.Checks {
		for _, f := range check.Findings {
			if f.Reason == "PendingInClass" || f.Reason == "VolumeOutsideClass" {
				a.isBlocked = true
			}
			if a.addProblem(f.Workload, f.Reason, f.Result, f.Message); f.Reason == "WouldBeDenied" {
				note(a.denied, f.Workload, f.Message)
			}
		}
	}
}
