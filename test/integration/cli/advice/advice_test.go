package advice_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestAdvice_FirstFixWorks(t *testing.T) { checkCases(t, cases) }

func checkCases(t *testing.T, cases []problemCase) {
	// No fix may affect a namespace that it does not name.
	unrelated := newNamespace(t, "unrelated")
	unrelated.configure("allowed-classes=dc1")

	var editing, others []problemCase
	for _, c := range cases {
		if c.editsPool {
			editing = append(editing, c)
		} else {
			others = append(others, c)
		}
	}

	// A fix can list every class that suits a workload, and a case compares the fixes of reports from different
	// moments. The edits of classes and nodes must therefore end before the other cases start.
	runInParallel(t, "pool edits", editing)
	before := readPools(t)
	runInParallel(t, "cases", others)
	if diff := cmp.Diff(before, readPools(t)); diff != "" {
		t.Errorf("a case without editsPool changed a class or a node (-before +after):\n%s", diff)
	}

	unrelated.restart(bystander)
	unrelated.awaitRunning(bystander, "dc1")
	if got := unrelated.reachableNodes(); !slices.Equal(got, []string{"dc1"}) {
		t.Errorf("an unrelated namespace can now reach %v, want only dc1", got)
	}
}

// runInParallel runs the cases as one subtest, and returns when all have ended.
func runInParallel(t *testing.T, name string, cases []problemCase) {
	if len(cases) == 0 {
		return
	}
	t.Run(name, func(t *testing.T) {
		for _, c := range cases {
			t.Run(c.name, func(t *testing.T) {
				t.Parallel()
				c.run(t)
			})
		}
	})
}

func (c *problemCase) run(t *testing.T) {
	// 1. Produce the problem.
	n := newNamespace(t, c.name)
	if c.before != "" {
		n.configure(withoutInjection)
		n.run(admin, applyCommand, c.before)
		n.awaitPods(2)
	}
	n.configure(c.settings)
	reachable := n.reachableNodes()
	if c.apply != "" {
		n.run(admin, applyCommand, c.apply)
	}
	switch {
	case c.then != "":
		n.awaitPods(len(strings.Fields(c.nodes)))
		n.run(admin, c.then, "")
	case c.reason == "PendingInClass" || c.reason == "PendingAnyway" || c.reason == "VolumeOutsideClass":
		n.awaitPending()
	}

	// 2. Read the advice.
	var found []finding
	harness.Eventually(t, func() (err error) {
		if found, err = c.findings(n); len(found) > 0 {
			return nil
		}
		return err
	})
	if len(found) > 1 || len(found[0].Fixes) == 0 {
		t.Fatalf("want one finding with a fix, got %+v", found)
	}
	fix := found[0].Fixes[0]
	t.Logf("%s\n%s", found[0].Problem, fix)
	if string(fix.Kind) != c.kind {
		t.Fatalf("the first fix has the kind %s, want %s", fix.Kind, c.kind)
	}
	change, _, _ := strings.Cut(fix.Text, "; this restarts its Pods") // only a scan adds the cost of an edit
	if _, afterList, hasList := strings.Cut(change, ")"); hasList && c.kind == "ChooseClass" && c.candidates == "" {
		change = afterList // only a scan tries the classes, so it may list fewer
	}
	if message := c.denial(n); message != "" && !strings.Contains(message, change) {
		t.Errorf("the server names another fix: %s", message)
	}
	if fix.Command != "" && (slices.Contains(needsDecision, c.kind) || c.byHand != "" || c.cost != "") {
		t.Errorf("a fix of kind %s needs a decision, but has the command %s", c.kind, fix.Command)
	}
	editsPolicy := slices.Contains([]string{"EnableInjection", "Exempt", "TaintNodes", "TolerateInClass"}, c.kind)
	if editsPolicy && (changeAfter(fix.Command) == "" || fix.Patch != "") {
		t.Errorf("a fix of kind %s must only predict its effect, but is %+v", c.kind, fix)
	}
	if !strings.Contains(fix.Text, c.cost) {
		t.Errorf("the fix does not say %q", c.cost)
	}
	if c.candidates != "" && !strings.Contains(fix.Text, "("+c.candidates+")") {
		t.Errorf("the fix does not list the classes %s", c.candidates)
	}
	c.checkOtherViews(n, found[0])
	if c.nodes == "" {
		return // it needs a person
	}
	allowed := n.allowList()

	// 3. Follow it, and check the workload, its neighbour and the allowed nodes.
	if c.alternative != "" {
		at := slices.IndexFunc(found[0].Fixes, func(f review.Fix) bool { return string(f.Kind) == c.alternative })
		if at < 0 {
			t.Fatalf("no fix has the kind %s: %+v", c.alternative, found[0].Fixes)
		}
		fix = found[0].Fixes[at]
	}
	c.follow(n, fix)
	if c.restart {
		if c.kind == "CorrectKey" { // a changed class reaches the Pods of an existing ReplicaSet only after five seconds
			n.run(user, "kubectl rollout restart -n $NS deployment app", "")
		}
		n.restart("app")
	}
	n.awaitRunning("app", c.nodes)
	if fix.Kind != "RemoveConstraint" && fix.Kind != "StayInside" {
		n.checkRequirementsHold(c.before + c.apply + c.pod)
	}
	n.restart(bystander)
	n.awaitRunning(bystander, "dc1")
	if after := n.allowList(); allowed != "" && after != allowed && fix.Kind != "AllowClass" {
		t.Errorf("the fix changed the allow-list from %q to %q", allowed, after)
	}
	if c.reason == "ForeignPod" && fix.Kind != "GrantClass" { // the fix does not adopt the namespace, so status must still warn
		n.awaitFinding("ReservationOpen", "vault")
	}
	opened := slices.DeleteFunc(n.reachableNodes(), func(node string) bool { return slices.Contains(reachable, node) })
	if strings.Join(opened, " ") != c.opens {
		t.Errorf("the fix opened the nodes %v to other Pods, want [%s]", opened, c.opens)
	}
	harness.Eventually(t, func() error {
		all, err := n.status()
		if at := slices.IndexFunc(all, func(f finding) bool { return f.Reason == c.reason || f.Result == "Problem" }); at >= 0 {
			return fmt.Errorf("status still reports %+v", all[at])
		}
		return err
	})
}

// needsDecision lists the kinds of fix that give up something which the admin or the author asked for.
var needsDecision = []string{"ChooseClass", "RelaxSpread", "RemoveConstraint", "StayInside"}

// checkOtherViews checks that the commands which report on a workload name the same first fix as status.
func (c *problemCase) checkOtherViews(n *namespace, reported finding) {
	if reported.Workload.Name != "app" {
		return // the finding is about a namespace or a class, or does not come from status
	}
	for _, view := range []string{"why -n $NS " + strings.ToLower(reported.Workload.Kind) + "/app", "workloads -n $NS", "audit -n $NS"} {
		if view == "audit -n $NS" && reported.Result == "Note" {
			continue // audit lists a note as text
		}
		harness.Eventually(n.t, func() error {
			var report any
			if err := n.report(view, "", &report); err != nil {
				return err
			}
			if fixes := firstFixes(report); !slices.Contains(fixes, reported.Fixes[0].Text) {
				return fmt.Errorf("%s has the first fixes %q, and status %q", view, fixes, reported.Fixes[0].Text)
			}
			return nil
		})
	}
}

// firstFixes returns the text of the first fix of every list of fixes in a decoded report.
func firstFixes(value any) (texts []string) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			texts = append(texts, firstFixes(element)...)
		}
	case map[string]any:
		if fixes, _ := value["fixes"].([]any); len(fixes) > 0 {
			texts = append(texts, fixes[0].(map[string]any)["text"].(string))
		}
		for _, field := range value {
			texts = append(texts, firstFixes(field)...)
		}
	}
	return texts
}

// finding holds the keys that the reports of status, why and adopt share.
type finding struct {
	Result, Reason, Problem string
	Fixes                   []review.Fix
	Workload                struct{ Kind, Name string }
}

// report decodes the output of affinityctl, which exits with another status than 0 if it finds a problem.
func (n *namespace) report(args, input string, into any) error {
	out, err := shell(n.t.Context(), admin, n.name, "affinityctl "+args+" -o json", input)
	if invalid := json.Unmarshal(out, into); invalid != nil {
		return errors.Join(invalid, err)
	}
	return nil
}

// status returns the findings about the namespace, its classes and its workloads.
func (n *namespace) status() (all []finding, _ error) {
	var report struct {
		Checks []struct {
			Name     string
			Findings []finding
		}
	}
	err := n.report("status -n $NS", "", &report)
	for _, check := range report.Checks {
		if slices.Contains([]string{"namespaces", "classes", "workloads"}, check.Name) {
			all = append(all, check.Findings...)
		}
	}
	return all, err
}

// findings returns what affinityctl reports with the reason of the case, or an error if there is nothing.
func (c *problemCase) findings(n *namespace) (found []finding, err error) {
	var report struct{ Items, Exempt []finding }
	switch {
	case c.adopt:
		err = n.report("adopt $NS", "", &report)
	case c.pod != "":
		err = n.report("why -n $NS -f -", c.pod, &report)
	default:
		report.Items, err = n.status()
	}
	found = append(report.Exempt, slices.DeleteFunc(slices.Clone(report.Items), func(f finding) bool { return f.Reason != c.reason })...)
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("no finding has the reason %s: %+v", c.reason, report.Items)
	}
	return found, err
}

// denial returns the message with which the server denies the Pods, or "" if the case expects none.
func (c *problemCase) denial(n *namespace) (message string) {
	switch {
	case c.pod != "":
		_, err := shell(n.t.Context(), user, n.name, applyCommand, c.pod)
		if err == nil {
			n.t.Fatal("the Pod was admitted")
		}
		return err.Error()
	case c.denied:
		harness.Holds(n.t, "a controller reports the denial", func() bool {
			var events corev1.EventList
			objects.Must(n.t, installed.Client.List(n.t.Context(), &events, client.InNamespace(n.name), client.MatchingFields{"reason": "FailedCreate"}))
			for _, event := range events.Items {
				message += event.Message + "\n"
			}
			return message != ""
		})
	}
	return message
}

// follow applies a fix as the actor that it names. A Pod or a Job cannot be patched, so its manifest is.
func (c *problemCase) follow(n *namespace, fix review.Fix) {
	actor, patch := string(fix.Actor), " --type=merge -p '"+fix.Patch+"'"
	switch o := fix.Object; {
	case changeAfter(fix.Command) != "":
		n.checkPredicts(fix.Command)
		n.run(actor, changeAfter(fix.Command), "")
		n.deletePendingIfAdvised(fix)
	case fix.Command != "":
		n.run(actor, fix.Command, "")
	case c.byHand != "":
		n.run(actor, c.byHand, "")
	case c.kind == "ChooseClass":
		class := c.candidates[strings.LastIndex(c.candidates, " ")+1:]
		then := "kubectl rollout restart -n $NS deployment app"
		if strings.Contains(fix.Text, "delete the Pending Pods") {
			then = "kubectl delete pods -n $NS --field-selector status.phase=Pending"
		}
		if strings.Contains(fix.Text, "wait ten seconds") {
			then = "sleep 10 && " + then
		}
		n.run(actor, "kubectl annotate --overwrite -n $NS "+o.Kind+" "+o.Name+" "+prefix+"class="+class+" && "+then, "")
	case fix.Patch == "":
		n.t.Fatal("the fix has neither a command nor a patch")
	case o.Kind == "Pod" || o.Kind == "Job":
		n.run(actor, "kubectl delete --ignore-not-found -n $NS "+o.Kind+" "+o.Name, "")
		n.run(actor, "kubectl patch --local -o yaml -f -"+patch+" | "+applyCommand, c.pod+c.apply)
	default:
		n.run(actor, "kubectl patch --namespace="+o.Namespace+" "+o.Kind+" "+o.Name+patch, "")
		n.deletePendingIfAdvised(fix)
	}
}

func (n *namespace) deletePendingIfAdvised(fix review.Fix) {
	if strings.Contains(fix.Text, "delete the Pending Pods") {
		n.run(string(fix.Actor), "kubectl delete pods -n $NS --field-selector status.phase=Pending", "")
	}
}

// changeAfter returns the command that makes the change which a printed command only predicts. It returns "" for
// any other command.
func changeAfter(command string) string {
	source, isPiped := strings.CutSuffix(command, " | affinityctl impact -f -")
	change, isDryRun := strings.CutSuffix(source, " --dry-run=client -o yaml")
	switch {
	case isDryRun:
		return change
	case isPiped:
		return source + " | kubectl create -f -"
	case strings.HasPrefix(command, "affinityctl adopt ") && !strings.Contains(command, "--apply"):
		return command + " --apply"
	}
	return ""
}

// checkPredicts runs a command as it was printed, and checks that it prints a report. It may exit with status 1,
// because the other cases share the cluster.
func (n *namespace) checkPredicts(command string) {
	out, err := shell(n.t.Context(), admin, n.name, command, "")
	n.t.Logf("$ %s\n%s", command, out)

	exit, failed := errors.AsType[*exec.ExitError](err)
	foundProblem := failed && exit.ExitCode() == 1
	if len(out) == 0 || err != nil && !foundProblem {
		n.t.Fatalf("the command does not run: %v", err)
	}
}
