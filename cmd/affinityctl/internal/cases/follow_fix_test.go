package cases_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// TestFirstFix_EndsTheFinding follows the first fixes of every failing case. It applies their patches to a copy of the input, and
// runs the command again. The objects that it has patched must then have no finding, and no other object may get one.
func TestFirstFix_EndsTheFinding(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("KUBECACHEDIR", t.TempDir())

	followed, unapplied := 0, map[string]int{}
	for _, dir := range caseDirectories(t) {
		c := readCase(t, dir)
		if c.Exit != 1 || !slices.Contains([]string{"audit", "check", "impact", "status", "why"}, c.Args[0]) {
			continue
		}

		t.Run(strings.TrimPrefix(dir, "testdata/"), func(t *testing.T) {
			copied := t.TempDir()
			if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			t.Chdir(copied)

			args := append(slices.Clone(c.Args), "-o", "json")
			before := findingsOf(t, args)
			var fixed []string
			for _, object := range slices.Sorted(maps.Keys(before)) {
				if len(before[object].Fixes) == 0 {
					continue
				}
				first := before[object].Fixes[0]
				more, why := applyFix(t, c.Args, first)
				if why != "" {
					unapplied[why]++
					continue
				}
				args, fixed = append(args, more...), append(fixed, object)
			}
			if len(fixed) == 0 {
				return
			}

			followed += len(fixed)
			for object, left := range findingsOf(t, args) {
				if was, existed := before[object]; !existed {
					t.Errorf("after the fixes for %q, %s has a new finding: %s", fixed, object, left.Problem)
				} else if slices.Contains(fixed, object) {
					t.Errorf("%s still has a finding after the fix %q: %s", object, was.Fixes[0].Text, left.Problem)
				}
			}
		})
	}

	t.Logf("followed %d first fixes; could not apply: %v", followed, unapplied)
	if followed == 0 {
		t.Error("no case has a first fix with a patch")
	}
}

// finding is an entry of a report about a workload whose Pods are denied, violate the policy, or find no node.
type finding struct {
	Object          fix.Object
	Result, Verdict string
	Problem         string
	Fixes           []fix.Fix
}

// findingsOf runs a command, and returns its findings by the name of their object.
func findingsOf(t *testing.T, args []string) map[string]finding {
	t.Helper()
	var report struct{ Conclusions, Results []finding }
	if _, stdout, stderr := clitest.Invoke(t, "", args...); stdout == "" {
		t.Logf("no report: %s", stderr) // a case about invalid input
	} else if err := json.Unmarshal([]byte(stdout), &report); err != nil {
		t.Fatalf("%v: %s%s", err, stdout, stderr)
	}

	all := map[string]finding{}
	for _, f := range slices.Concat(report.Conclusions, report.Results) {
		if slices.Contains([]string{"Denied", "Warned", "Tolerated", "Pending", "Mismatched", "Evicted", "Preempts"}, cmp.Or(f.Result, f.Verdict)) {
			all[fmt.Sprintf("%s %s/%s", f.Object.Kind, f.Object.Namespace, f.Object.Name)] = f
		}
	}
	return all
}

// applyFix applies the patch of a fix to the files in the working directory. It returns the arguments that the command then
// needs too, or else why it could not apply the fix.
func applyFix(t *testing.T, args []string, f fix.Fix) (more []string, why string) {
	t.Helper()
	files := inputFiles(t)
	hasOverlay := slices.ContainsFunc(files, func(file string) bool {
		return slices.ContainsFunc(readObjects(file), func(o *unstructured.Unstructured) bool {
			_, inFlux, _ := unstructured.NestedSlice(o.Object, "spec", "patches")
			return inFlux || o.Object["patches"] != nil
		})
	})
	switch {
	case f.Patch == "":
		return nil, "no patch"
	case hasOverlay:
		return nil, "an overlay may set the field"
	case strings.Count(strings.Join(args, " "), "--class ") > 1:
		return nil, "it is checked in several classes"
	case f.Object.Kind == "Pod" && args[0] != "check" && !slices.Contains(args, "-f"):
		return nil, "a Pod must be created again"
	}

	isTarget := func(o *unstructured.Unstructured) bool {
		return o.GetKind() == f.Object.Kind && o.GetName() == f.Object.Name && cmp.Or(o.GetNamespace(), f.Object.Namespace) == f.Object.Namespace
	}
	files = slices.DeleteFunc(files, func(file string) bool { return !slices.ContainsFunc(readObjects(file), isTarget) })
	isInChange := slices.ContainsFunc(files, func(file string) bool {
		return slices.Index(args, file) > 0 && args[slices.Index(args, file)-1] == "-f"
	})
	switch {
	case len(files) == 0:
		return nil, "a chart renders the object"
	case args[0] == "impact" && slices.Contains(args, "--delete"):
		return nil, "the change deletes objects"
	case args[0] == "impact" && !isInChange: // the edit becomes a part of the change
		objects := readObjects(files[0])
		added := fmt.Sprintf("fixed-%s-%s-%s.json", f.Object.Kind, f.Object.Namespace, f.Object.Name)
		writeObjects(t, added, []*unstructured.Unstructured{mergePatch(t, objects[slices.IndexFunc(objects, isTarget)], f.Patch)})
		return []string{"-f", added}, ""
	}

	// Patch both the manifest and the stored object, because an apply keeps a field that another writer has set.
	for _, file := range files {
		objects := readObjects(file)
		at := slices.IndexFunc(objects, isTarget)
		objects[at] = mergePatch(t, objects[at], f.Patch)
		writeObjects(t, file, withoutOwnedBy(objects[at], objects))
	}
	return nil, ""
}

func inputFiles(t *testing.T) (files []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && path != "case.json" {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// readObjects returns the objects of a file, or nil if it is no plain manifest.
func readObjects(file string) (objects []*unstructured.Unstructured) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil
	}

	decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096)
	for {
		object := &unstructured.Unstructured{}
		switch err := decoder.Decode(&object.Object); {
		case errors.Is(err, io.EOF):
			return objects
		case err != nil:
			return nil
		case object.IsList():
			list, _ := object.ToList()
			for i := range list.Items {
				objects = append(objects, &list.Items[i])
			}
		case object.Object != nil:
			objects = append(objects, object)
		}
	}
}

func writeObjects(t *testing.T, file string, objects []*unstructured.Unstructured) {
	t.Helper()
	var text []byte
	for _, object := range objects {
		document, err := json.Marshal(object.Object)
		if err != nil {
			t.Fatal(err)
		}
		text = fmt.Appendf(text, "---\n%s\n", document)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// mergePatch returns a patched object without its status, as its controller has yet to see it.
func mergePatch(t *testing.T, object *unstructured.Unstructured, patch string) *unstructured.Unstructured {
	t.Helper()
	text, err := json.Marshal(object.Object)
	if err == nil {
		text, err = jsonpatch.MergePatch(text, []byte(patch))
	}
	patched := &unstructured.Unstructured{}
	if err := errors.Join(err, json.Unmarshal(text, &patched.Object)); err != nil {
		t.Fatal(err)
	}
	delete(patched.Object, "status")
	return patched
}

// withoutOwnedBy removes the objects that a workload owns, directly or not. That stands in for the rollout which replaces them.
func withoutOwnedBy(workload *unstructured.Unstructured, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
	for _, object := range slices.Clone(objects) {
		for _, ref := range object.GetOwnerReferences() {
			isOwned := ref.Kind == workload.GetKind() && ref.Name == workload.GetName() && object.GetNamespace() == workload.GetNamespace()
			if isOwned && object.GetKind() != "PersistentVolumeClaim" {
				objects = slices.DeleteFunc(withoutOwnedBy(object, objects), func(o *unstructured.Unstructured) bool { return o == object })
			}
		}
	}
	return objects
}
