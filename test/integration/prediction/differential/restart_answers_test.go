package differential_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file asks affinityctl about a scenario.

// answer holds what one command says, by workload key.
type answer struct {
	// denied, pending, unknown and preempts hold messages.
	denied, pending, unknown, preempts map[string]string
	pendingBefore                      map[string]bool // it would stay Pending without the change too
	failed                             bool            // the exit status is 1
}

func (s *scenario) answerOf(command string) *answer {
	if s.answers[command] == nil {
		s.answers[command] = &answer{
			denied: map[string]string{}, pending: map[string]string{}, unknown: map[string]string{}, preempts: map[string]string{}, pendingBefore: map[string]bool{},
		}
	}
	return s.answers[command]
}

// alarm returns why a workload is said to fail, or "".
func (a *answer) alarm(key string) string { return a.denied[key] + a.pending[key] }

func (a *answer) describe(key string) string {
	return cmp.Or(a.alarm(key), a.unknown[key], a.preempts[key], "safe")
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

func (a *answer) addProblem(workload objectName, reason, message string) {
	switch reason {
	case "PendingInClass", "VolumeOutsideClass", "NoNodeInClass", "MayStayPending":
		note(a.pending, workload, message)
	case "SchedulingUnknown":
		note(a.unknown, workload, message)
	case "WouldPreempt":
		note(a.preempts, workload, message)
	}
}

type changesReport struct {
	Changes []struct {
		Workload      objectName
		Before, After struct{ Verdict, Message, Pending, Unknown, Preempts string }
	}
}

func (a *answer) addChanges(report *changesReport) {
	for _, change := range report.Changes {
		a.addVerdict(change.Workload, change.After.Verdict, change.After.Message)
		note(a.pending, change.Workload, change.After.Pending)
		note(a.unknown, change.Workload, change.After.Unknown)
		note(a.preempts, change.Workload, change.After.Preempts)
		if change.Before.Pending != "" {
			a.pendingBefore[change.Workload.key()] = true
		}
	}
}

// changeWithNulls returns the change with a null for each label and annotation that it leaves out. Server-side
// apply removes those, but impact keeps them unless they are null.
func (s *scenario) changeWithNulls() (objects []*unstructured.Unstructured) {
	for _, changed := range s.change {
		object := changed.DeepCopy()
		objects = append(objects, object)
		at := slices.IndexFunc(s.before, func(old *unstructured.Unstructured) bool {
			return old.GetKind() == object.GetKind() && client.ObjectKeyFromObject(old) == client.ObjectKeyFromObject(object)
		})
		if at < 0 {
			continue
		}
		metadata := object.Object["metadata"].(map[string]any)
		for field, old := range map[string]map[string]string{"labels": s.before[at].GetLabels(), "annotations": s.before[at].GetAnnotations()} {
			values := map[string]any{}
			for key := range old {
				values[key] = nil
			}
			written, _ := metadata[field].(map[string]any)
			maps.Copy(values, written)
			metadata[field] = values
		}
	}
	return objects
}

// predictScenario asks impact, and adopt if the change is one that it makes.
func (c *cluster) predictScenario(s *scenario) {
	c.t.Helper()
	s.answers = map[string]*answer{}
	text, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": s.changeWithNulls()})
	must(c.t, err)
	args := []string{"impact", "-f", "-"}
	if len(s.namespaces) == 1 {
		args = append(args, "-n", s.namespaces[0])
	}
	var changes changesReport
	a := s.answerOf("impact")
	a.failed = c.affinityctl(text, &changes, args...)
	a.addChanges(&changes)

	if args = c.adoptionArgs(s); args == nil {
		return
	}
	var report struct {
		Stranded changesReport
		Audit    struct {
			Releases []struct {
				Namespace string
				Workloads []struct{ Name, Verdict, Message string }
				Findings  []struct {
					Workload         objectName
					Verdict, Message string
				}
				Problems []struct {
					Workload        objectName
					Reason, Message string
				}
			}
		}
	}
	a = s.answerOf(args[0] + " " + args[2])
	a.failed = c.affinityctl(nil, &report, args...)
	a.addChanges(&report.Stranded)
	for _, release := range report.Audit.Releases {
		for _, w := range release.Workloads {
			a.addVerdict(objectName{release.Namespace, w.Name}, w.Verdict, w.Message)
		}
		for _, f := range release.Findings {
			a.addVerdict(f.Workload, f.Verdict, f.Message)
		}
		for _, p := range release.Problems {
			a.addProblem(p.Workload, p.Reason, p.Message)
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
	switch governed := stored.Labels[policy.EnforceLabel] != ""; {
	case !maps.Equal(stored.Annotations, s.change[0].GetAnnotations()):
	case !governed && after[policy.EnforceLabel] == "deny" && after[policy.InjectLabel] == "true":
		return []string{"adopt", stored.Name, "--inject"}
	case governed && after[policy.EnforceLabel] == "":
		return []string{"adopt", stored.Name, "--undo"}
	}
	return nil
}

// askStatus asks status after the change and before the restart. It reports only on a governed namespace,
// and knows nothing of a restart in another.
func (c *cluster) askStatus(s *scenario) {
	c.t.Helper()
	if len(s.namespaces) != 1 {
		return
	}
	stored := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.namespaces[0]}}
	if c.refresh(stored); stored.Labels[policy.EnforceLabel] == "" {
		return
	}
	var report struct {
		Blocked []struct {
			Object  objectName
			Message string
		}
		Checks []struct {
			Findings []struct {
				Workload        objectName
				Reason, Message string
			}
		}
	}
	a := s.answerOf("status")
	a.failed = c.affinityctl(nil, &report, "status", "-n", stored.Name)
	for _, b := range report.Blocked {
		note(a.denied, b.Object, b.Message)
	}
	for _, check := range report.Checks {
		for _, f := range check.Findings {
			if a.addProblem(f.Workload, f.Reason, f.Message); f.Reason == "WouldBeDenied" {
				note(a.denied, f.Workload, f.Message)
			}
		}
	}
}
