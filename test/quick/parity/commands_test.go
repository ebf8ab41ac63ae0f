package parity_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/webhook/review"
)

// compareAll compares a command's results with the server's. Each evaluation must have exactly one
// result.
func compareAll(t *testing.T, tally *tally, route string, all []*evaluation, results []result, answered bool) {
	t.Helper()
	for _, j := range all {
		at := slices.IndexFunc(results, func(r result) bool { return r.Object == j.key && r.Path == j.path })
		switch {
		case !answered:
			tally.compare(j, route, noOutcome())
		case at < 0:
			t.Errorf("%s has no result for %v, path %q", route, j.key, j.path)
		default:
			tally.compare(j, route, results[at].toOutcome())
		}
	}
	if answered && len(results) != len(all) {
		t.Errorf("%s returned %d results, want %d", route, len(results), len(all))
	}
}

// groupByCreator groups the wanted cases by the value of their --creator flag, "" for none.
func groupByCreator(all []*evaluation, want func(*testCase) bool) map[string][]*evaluation {
	groups := map[string][]*evaluation{}
	for _, j := range all {
		if !want(j.testCase) {
			continue
		}
		creator := j.testCase.creatorFlag()
		groups[creator] = append(groups[creator], j)
	}
	return groups
}

// caseObjects returns the object of each case once.
func caseObjects(all []*evaluation) []object {
	var found []object
	var last *testCase
	for _, j := range all {
		if j.testCase != last {
			found, last = append(found, j.testCase.object), j.testCase
		}
	}
	return found
}

func creatorFlag(creator string) []string {
	if creator == "" {
		return nil
	}
	return []string{"--creator", creator}
}

// compareCheck runs check with the scenario's objects as context. A release that is itself a case is
// also context for the other cases.
func (w *scenario) compareCheck(t *testing.T, _ *server, all []*evaluation, tally *tally) {
	context := slices.Clone(w.objects)
	for _, a := range w.cases {
		if a.groupKind() == state.HelmRelease {
			context = append(context, a.object)
		}
	}
	for creator, group := range groupByCreator(all, func(*testCase) bool { return true }) {
		subjects := caseObjects(group)
		around := slices.DeleteFunc(slices.Clone(context), func(o object) bool {
			return slices.ContainsFunc(subjects, func(j object) bool { return fmt.Sprintf("%p", j) == fmt.Sprintf("%p", o) })
		})
		var report struct{ Results []result }
		args := append([]string{"check", "-f", writeList(t, slices.Concat(subjects, renderedWorkloads(group))), "--classes", writeList(t, around)}, w.flags...)
		answered := runAffinityctl(t, &report, append(args, creatorFlag(creator)...)...)
		results := slices.DeleteFunc(report.Results, func(r result) bool { return strings.HasPrefix(r.Object.Name, renderedPrefix) })
		compareAll(t, tally, routeCheck, group, results, answered)
	}
}

const renderedPrefix = "rendered-"

// renderedWorkloads returns a workload for each release and application among the cases. Without one, check reports a
// missing chart in place of the server's verdict.
func renderedWorkloads(all []*evaluation) (workloads []object) {
	for i, j := range all {
		if kind := j.testCase.groupKind(); kind == state.HelmRelease || kind.Group == state.Tenant.Group {
			workloads = append(workloads, parseYAML(fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s%d, namespace: %s,
  labels: {helm.toolkit.fluxcd.io/name: %q}}, spec: {template: {spec: {containers: [{name: a}]}}}}`, renderedPrefix, i, j.key.Namespace, j.key.Name))...)
		}
	}
	return workloads
}

// compareWhyFile runs why -f on the cases.
func (w *scenario) compareWhyFile(t *testing.T, s *server, all []*evaluation, tally *tally) {
	for creator, group := range groupByCreator(all, (*testCase).producesPods) {
		var report struct{ Items []result }
		args := append([]string{"why", "-f", writeList(t, caseObjects(group)), "--kubeconfig", s.kubeconfig}, w.flags...)
		answered := runAffinityctl(t, &report, append(args, creatorFlag(creator)...)...)
		compareAll(t, tally, routeWhyFile, group, report.Items, answered)
	}
}

// compareWhyStored runs why on the stored objects by name. Each object takes a process, so an ordinary
// run takes only the first case of each topic and outcome, unless the scenario has a fault.
// compareWhyFile covers all cases.
func (w *scenario) compareWhyStored(t *testing.T, s *server, all []*evaluation, tally *tally) {
	var wait sync.WaitGroup
	compareEvery := draws.Long() || w.fault != nil
	compared := map[string]bool{}
	for _, a := range w.cases {
		group := slices.DeleteFunc(slices.Clone(all), func(j *evaluation) bool { return j.testCase != a })
		category := fmt.Sprintf("%s, --creator %t", a.about, a.passCreator)
		for _, j := range group {
			category += ", " + j.server.short()
		}
		if !a.producesPods() || compared[category] && !compareEvery {
			continue
		}
		compared[category] = true
		wait.Go(func() {
			var report struct{ Items []result }
			name, kind := a.key(), a.groupKind()
			resource := strings.TrimSuffix(strings.ToLower(kind.Kind)+"."+kind.Group, ".") + "/" + name.Name
			args := append([]string{"why", resource, "-n", name.Namespace, "--kubeconfig", s.kubeconfig}, w.flags...)
			answered := runAffinityctl(t, &report, append(args, creatorFlag(a.creatorFlag())...)...)
			compareAll(t, tally, routeWhyStored, group, report.Items, answered)
		})
	}
	wait.Wait()
}

// compareAudit runs audit once for each mode, and compares the cases whose namespaces have that mode.
func (w *scenario) compareAudit(t *testing.T, s *server, all []*evaluation, tally *tally) {
	byMode := map[policy.Mode][]*evaluation{}
	for _, j := range all {
		if known, _ := s.state.Policy().Namespace(j.key.Namespace); known.Mode == policy.Standard {
			continue // audit assumes a label, and none selects this mode
		}
		mode := s.mode(j.key.Namespace)
		byMode[mode] = append(byMode[mode], j)
	}
	for mode, group := range byMode {
		w.compareAuditInMode(t, s, mode, group, tally)
	}
}

// compareAuditInMode runs audit on all namespaces. audit lists problems and only counts the other Pods,
// so those are checked through the summary.
func (w *scenario) compareAuditInMode(t *testing.T, s *server, mode policy.Mode, all []*evaluation, tally *tally) {
	var report struct {
		Summary  map[string]int
		Releases []struct {
			Namespace, Release, Class string
			Findings                  []result
		}
	}
	answered := runAffinityctl(t, &report, append([]string{"audit", "-A", "--mode", string(mode), "--kubeconfig", s.kubeconfig}, w.flags...)...)
	found := map[key]outcome{}
	for _, r := range report.Releases {
		for _, f := range r.Findings {
			f.Release, f.Class = r.Release, r.Class
			found[key{"Pod", r.Namespace, f.Pod}] = f.toOutcome()
		}
	}
	counted := map[string]int{}
	for _, j := range all {
		if j.testCase.groupKind() != state.Pod {
			continue
		}
		got, listed := found[j.key]
		switch {
		case !answered:
			got = noOutcome()
		case listed:
			got.Warnings, got.Injection = j.server.Warnings, j.server.Injection // audit reports neither
		case isAdmitted(&j.server):
			got = j.server
		default:
			got = outcome{Verdict: "not", Reason: "listed"}
		}
		counted[got.Verdict]++
		tally.compare(j, routeAudit, got)
	}
	for verdict, name := range map[string]string{"Allowed": "allowed", "NotGoverned": "notGoverned"} {
		if want := counted[verdict]; answered && counted["not"] == 0 && report.Summary[name] < want {
			t.Errorf("audit counts %v, want %d %s", report.Summary, want, name)
		}
	}
}

// compareStatus runs status on all namespaces. It must list as blocked exactly the workloads whose Pods
// the server denies, and count as many denied Pods as the server denies.
func (w *scenario) compareStatus(t *testing.T, s *server, all []*evaluation, tally *tally) {
	var report struct {
		Pods    struct{ Denied, Unknown int }
		Blocked []result
	}
	runAffinityctl(t, &report, append([]string{"status", "-A", "--kubeconfig", s.kubeconfig}, w.flags...)...)
	denied := 0
	for _, j := range all {
		isDenied := j.server.Verdict == string(review.Denied)
		if j.testCase.groupKind() == state.Pod {
			if isDenied {
				denied++
			}
			continue
		}
		got := j.server
		if at := slices.IndexFunc(report.Blocked, func(r result) bool { return r.Object == j.key }); at >= 0 {
			blocked := &report.Blocked[at]
			got.Verdict, got.Reason, got.Class, got.Release = string(review.Denied), blocked.Reason, blocked.Class, blocked.Release
		} else if isDenied {
			got = outcome{Verdict: "not", Reason: "listed"}
		}
		tally.compare(j, routeStatus, got)
	}
	if report.Pods.Denied != denied || report.Pods.Unknown != 0 {
		t.Errorf("status counts the Pods as %+v, but the server denies %d", report.Pods, denied)
	}
}

// isAdmitted reports whether audit may omit a Pod with this outcome.
func isAdmitted(a *outcome) bool {
	return a.Verdict == string(review.Allowed) || a.Verdict == string(review.NotGoverned)
}

// comparePreview runs preview, against the cluster and against a snapshot, on Pods with binary
// affinity. It compares only whether the required terms can be satisfied.
func (w *scenario) comparePreview(t *testing.T, s *server, all []*evaluation, tally *tally) {
	snapshot := writeList(t, w.objects)
	for _, j := range all {
		if j.testCase.about != "neighbours" || j.testCase.groupKind() != state.Pod {
			continue
		}
		for route, source := range map[string][]string{"preview": {"--kubeconfig", s.kubeconfig}, "preview --snapshot": {"--snapshot", snapshot}} {
			var report struct{ Items []previewResult }
			answered := runAffinityctl(t, &report, slices.Concat([]string{"preview", "-f", writeList(t, []object{j.testCase.object})}, source, w.flags)...)
			got := noOutcome()
			if answered && len(report.Items) == 1 {
				got = report.Items[0].toOutcome(&j.server)
			}
			tally.compare(j, route, got)
		}
	}
}
