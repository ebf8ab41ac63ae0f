package cases_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// TestImpact_SafeChangeAddsNoProblem applies the change of each case of impact, and generated changes, to their
// snapshots. If status then has a new problem, impact must not have called the change safe.
func TestImpact_SafeChangeAddsNoProblem(t *testing.T) {
	changes := allChanges(t)
	var ran, safe int
	for i, name := range slices.Sorted(maps.Keys(changes)) {
		if i%draws.Sample(10, 1) != 0 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			c := changes[name]
			ran++
			report, isSafe := c.predict(t)
			if !isSafe {
				return
			}

			safe++
			if added := c.findAddedProblems(t); len(added) > 0 {
				t.Errorf("status has the new problems %q, but impact says:\n%s%s", added, report, c.generated)
			}
		})
	}

	t.Logf("impact calls %d of %d changes safe", safe, ran)
	if ran == len(changes) && safe < ran/10 {
		t.Error("too few changes are safe")
	}
}

func TestFindAddedProblems_CoversClassesAndWorkloads(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	changes := storedChanges(t)
	for name, want := range map[string]string{
		"lost-taint-is-called-safe":         "AffinityClass pci: NodesUntainted",
		"pending-workload-loses-its-volume": "Deployment notes/notes",
	} {
		if got := changes[name].findAddedProblems(t); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// proposedChange is the input of impact.
type proposedChange struct {
	snapshot, file string
	isDelete       bool
	settings       []string // the flags that status needs too
	generated      string   // the text of both files, if they are temporary
}

// allChanges returns the changes of the cases, and generated ones.
func allChanges(t *testing.T) map[string]*proposedChange {
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("KUBECACHEDIR", t.TempDir())

	changes := storedChanges(t)
	rng := rand.New(rand.NewPCG(draws.Seed(t), 0))
	for n := range draws.Size(150, 2000) {
		changes[fmt.Sprint("generated-", n)] = generateChange(t, rng)
	}
	return changes
}

// storedChanges returns the changes of the cases of impact, except those that test invalid input.
func storedChanges(t *testing.T) map[string]*proposedChange {
	all := map[string]*proposedChange{}
	for _, dir := range caseDirectories(t) {
		stored := readCase(t, dir)
		if stored.Args[0] != "impact" || stored.Exit == exit.CodeUsage {
			continue
		}

		c := &proposedChange{}
		for i := 1; i < len(stored.Args); i++ {
			switch arg := stored.Args[i]; arg {
			case "--snapshot":
				i++
				c.snapshot = filepath.Join(dir, stored.Args[i])
			case "-f":
				i++
				c.file = filepath.Join(dir, stored.Args[i])
			case "-o", "--fail-on":
				i++
			case "--delete":
				c.isDelete = true
			default:
				c.settings = append(c.settings, arg)
			}
		}
		all[filepath.Base(dir)] = c
	}
	return all
}

// run returns the exit status and the report of impact.
func (c *proposedChange) run(t *testing.T, flags ...string) (int, string) {
	args := []string{"impact", "-f", c.file, "--snapshot", c.snapshot, fmt.Sprint("--delete=", c.isDelete)}
	code, out, errs := clitest.Invoke(t, "", slices.Concat(args, flags, c.settings)...)
	if out == "" {
		t.Fatalf("impact: exit status %d without a report: %s%s", code, errs, c.generated)
	}
	return code, out
}

// predict returns the report of impact. A change counts as safe if it passes, and the report
// warns of nothing but restarts.
func (c *proposedChange) predict(t *testing.T) (report string, isSafe bool) {
	code, out := c.run(t)
	passes := code == 0 && !strings.Contains(out, "Warning after the change")
	return out, passes || strings.HasPrefix(out, "The change is safe")
}

func (c *proposedChange) findAddedProblems(t *testing.T) []string {
	return sets.List(c.problemsOf(t, c.apply(t)).Difference(c.problemsOf(t, c.snapshot)))
}

// apply returns a file with the snapshot after the change. No Pod has been replaced yet.
func (c *proposedChange) apply(t *testing.T) string {
	read := func(file string) []manifest.Document {
		reader := source.New().FileReader("default")
		reader.SplitConcatenated = true
		documents, err := reader.Read([]string{file})
		if err != nil {
			t.Fatal(err)
		}
		return documents
	}

	objects := read(c.snapshot)
	for _, d := range read(c.file) {
		isSame := func(stored manifest.Document) bool { return stored.Object.String() == d.Object.String() }
		switch at := slices.IndexFunc(objects, isSame); {
		case c.isDelete:
			objects = slices.DeleteFunc(objects, isSame)
		case at < 0:
			objects = append(objects, d)
		default:
			merged, err := new(apply.Merger).Merge(objects[at].JSON, &d)
			if err != nil {
				t.Fatal(err)
			}
			objects[at].JSON = withDerivedClass(t, objects[at].Object, withNextRevision(t, objects[at].JSON, merged))
		}
	}

	items := output.MapSlice(objects, func(d manifest.Document) string { return string(d.JSON) })
	return clitest.WriteFile(t, `{"apiVersion":"v1","kind":"List","items":[`+strings.Join(items, ",")+"]}")
}

// withDerivedClass records the new class of a HelmRelease, as admission does in the same write.
func withDerivedClass(t *testing.T, stored *lineage.Object, merged []byte) []byte {
	var release unstructured.Unstructured
	if stored.GroupKind != lineage.HelmRelease || release.UnmarshalJSON(merged) != nil {
		return merged
	}
	previous, next := stored.Labels[policy.ClassLabel], release.GetAnnotations()[policy.ClassAnnotation]
	if previous == "" || next == "" || next == previous {
		return merged
	}

	release.SetLabels(labels.Merge(release.GetLabels(), labels.Set{policy.ClassLabel: next}))
	release.SetAnnotations(labels.Merge(release.GetAnnotations(), labels.Set{policy.PreviousAnnotation: previous}))
	release.SetGeneration(release.GetGeneration() + 1)
	text, err := release.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// withNextRevision records a new template in the status of a StatefulSet, as its controller does at once. Otherwise
// the old Pods would count as current.
func withNextRevision(t *testing.T, stored, merged []byte) []byte {
	var before, after appsv1.StatefulSet
	isStatefulSet := json.Unmarshal(stored, &before) == nil && json.Unmarshal(merged, &after) == nil && after.Kind == "StatefulSet"
	if !isStatefulSet || equality.Semantic.DeepEqual(before.Spec.Template, after.Spec.Template) {
		return merged
	}

	after.Status.UpdateRevision = "next"
	text, err := json.Marshal(after)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// problemsOf returns the problems that status finds in a snapshot. A workload counts once, because a change that
// removes one of its obstacles may reveal the next.
func (c *proposedChange) problemsOf(t *testing.T, snapshot string) sets.Set[string] {
	_, out, errs := clitest.Invoke(t, "", append([]string{"status", "--snapshot", snapshot, "-o", "json"}, c.settings...)...)
	var report status.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("status: %v: %s", err, errs)
	}

	problems := sets.New[string]()
	for _, w := range report.Conclusions {
		if conclusion.Fails(w.Conclusion) {
			problems.Insert(conclusion.Name(w.Object))
		}
	}
	for _, check := range report.Checks {
		for _, f := range check.Findings {
			switch {
			case f.Result != status.Problem:
			case f.Workload.Name != "":
				problems.Insert(conclusion.Name(f.Workload))
			case f.Object != nil:
				problems.Insert(conclusion.Name(*f.Object) + ": " + f.Reason)
			default:
				problems.Insert(check.Name + ": " + f.Reason)
			}
		}
	}
	return problems
}
