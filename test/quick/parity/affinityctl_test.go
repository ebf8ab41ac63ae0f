package parity_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/webhook/review"
)

// processSlots limits the number of concurrent affinityctl processes.
var processSlots = make(chan struct{}, 3)

// runAffinityctl runs affinityctl and decodes its JSON output. It returns false if the command exits
// with status 4 and no output, which means that it could not read the cluster.
func runAffinityctl(t *testing.T, into any, args ...string) (answered bool) {
	t.Helper()
	processSlots <- struct{}{}
	command := exec.Command(affinityctl, append(args, "-o", "json")...)
	out, err := command.Output()
	<-processSlots
	var failed *exec.ExitError
	if errors.As(err, &failed) && failed.ExitCode() == 4 && len(out) == 0 {
		return false
	}
	if err := json.Unmarshal(out, into); err != nil {
		detail := ""
		if failed != nil {
			detail = fmt.Sprintf("%v: %s", failed, failed.Stderr)
		}
		t.Errorf("affinityctl %s: %v: %s: %s", strings.Join(args, " "), err, detail, out)
	}
	return true
}

// result is a command's JSON result for one Pod or template.
type result struct {
	Object                                key
	Pod                                   string // set by audit
	Path, Class, Release, Verdict, Reason string
	Message                               string
	Warnings                              []string
	Code                                  int32
	Violations                            []struct{ Field, Key, Message string }
	Patch                                 []patchOp
}

type patchOp struct {
	Op, Path string
	Value    any
}

// specChanges returns the operations that change a Pod's spec.
func specChanges(patch []patchOp) []patchOp {
	return slices.DeleteFunc(patch, func(op patchOp) bool { return !strings.HasPrefix(op.Path, "/spec/") })
}

func (r *result) toOutcome() outcome {
	a := outcome{Verdict: r.Verdict, Reason: r.Reason, Class: r.Class, Release: r.Release, Injection: specChanges(r.Patch)}
	if r.Path == "" && r.Verdict != string(review.Unknown) {
		a.Message, a.Warnings = r.Message, r.Warnings
	}
	if r.Verdict == string(review.Denied) || r.Verdict == string(review.Unknown) {
		a.Code = r.Code
	}
	if r.Verdict != string(review.Denied) {
		return a
	}
	for _, v := range r.Violations {
		field := v.Field
		if own, below := strings.CutPrefix(field, r.Path+"."); below && isTemplate(r.Path) {
			field = own
		}
		if v.Key != "" && isTemplate(r.Path) {
			field += "[" + v.Key + "]"
		}
		a.Violations = append(a.Violations, field+" "+v.Message)
	}
	return a
}

// isTemplate reports whether path leads to a standard Pod or Pod template. Only operator resources
// have other paths.
func isTemplate(path string) bool {
	return slices.Contains([]string{"", "spec.template", "spec.jobTemplate.spec.template"}, path)
}

// noOutcome returns the outcome of a command that could not read the cluster.
func noOutcome() outcome { return outcome{Verdict: "no", Reason: "result"} }

// previewResult is preview's JSON result for one Pod.
type previewResult struct {
	Verdict        string
	CandidateCount int
	Stages         []struct {
		Stage     string
		Remaining int
		Dropped   map[string]string
	}
}

// toOutcome returns the server's outcome if the preview agrees with it on required binary affinity,
// and a different outcome otherwise.
func (p *previewResult) toOutcome(server *outcome) outcome {
	broken := false
	for _, stage := range p.Stages {
		broken = broken || stage.Stage == binaryaffinity.Stage && stage.Remaining == 0 && len(stage.Dropped) > 0
	}
	if broken == (server.Reason == string(review.RequireUnsatisfied)) {
		return *server
	}
	return outcome{Verdict: p.Verdict, Reason: fmt.Sprintf("broken=%t", broken)}
}

// writeList writes objects to a temporary file as a List and returns the path.
func writeList(t *testing.T, items []object) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "list.json")
	text := marshal(t, object{"apiVersion": "v1", "kind": "List", "items": append([]object{}, items...)})
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
