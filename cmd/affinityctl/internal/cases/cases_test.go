// Package cases_test runs affinityctl on the inputs in testdata and checks the results.
//
// A case is a directory testdata/COMMAND/NAME with its input files and a case.json, which testCase
// describes. In the output of every case, no first fix may widen access.
//
// To add a case, add a directory. To run one, use go test -run TestCases/COMMAND/NAME.
package cases_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// testCase is the content of a case.json.
type testCase struct {
	Guards string   `json:"guards"` // one sentence that states the behaviour that the case guards
	Args   []string `json:"args"`   // the command line, run in the directory of the case
	Exit   int      `json:"exit"`   // the expected exit status
	JQ     []string `json:"jq"`     // jq expressions that must be true of standard output
	Stderr []string `json:"stderr"` // text that must appear in either output stream, ignoring case
	Absent []string `json:"absent"` // text that must appear in neither
}

func TestCases(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("KUBECACHEDIR", t.TempDir())

	for _, dir := range caseDirectories(t) {
		t.Run(strings.TrimPrefix(dir, "testdata/"), func(t *testing.T) {
			c := readCase(t, dir)
			if err := c.validate(dir); err != nil {
				t.Fatal(err)
			}

			t.Chdir(dir)
			code, stdout, stderr := clitest.Invoke(t, "", c.Args...)
			if found := append(c.failures(code, stdout, stderr), wideningFirstFixes(stdout)...); len(found) > 0 {
				t.Errorf("%s\naffinityctl %s\n%s\nstdout:\n%s\nstderr:\n%s",
					c.Guards, strings.Join(c.Args, " "), strings.Join(found, "\n"), stdout, stderr)
			}
		})
	}
}

func TestValidate_RequiresSentenceAndCommandDirectory(t *testing.T) {
	const sentence = "A Pod is denied."
	for _, test := range []struct {
		name  string
		c     testCase
		valid bool
	}{
		{"valid", testCase{Guards: sentence, Args: []string{"check"}}, true},
		{"no sentence", testCase{Args: []string{"check"}}, false},
		{"not a sentence", testCase{Guards: "denied", Args: []string{"check"}}, false},
		{"another command", testCase{Guards: sentence, Args: []string{"why"}}, false},
		{"no command", testCase{Guards: sentence}, false},
	} {
		if err := test.c.validate("testdata/check/denied"); (err == nil) != test.valid {
			t.Errorf("%s: got error %v, want valid=%v", test.name, err, test.valid)
		}
	}
}

func TestFailures_ReportsEveryKindOfExpectation(t *testing.T) {
	c := testCase{Exit: 1, JQ: []string{".a==1", ".missing", "empty", ".a[0]", "("}, Stderr: []string{"wanted"}, Absent: []string{"UNWISE"}}
	if found := c.failures(0, `{"a":2}`, "unwise"); len(found) != 8 {
		t.Errorf("got %d failures, want 8: %q", len(found), found)
	}
}

// caseDirectories returns the path of every case. It also returns any stray file in the directory of a
// command, so that a case at the wrong depth fails instead of being skipped.
func caseDirectories(t *testing.T) []string {
	t.Helper()
	dirs, err := filepath.Glob("testdata/*/*")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("found no cases in testdata: %v", err)
	}
	return dirs
}

func readCase(t *testing.T, dir string) testCase {
	t.Helper()
	path := filepath.Join(dir, "case.json")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("a case must be a directory testdata/COMMAND/NAME with a case.json: %v", err)
	}

	var c testCase
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&c); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return c
}

// validate returns an error unless the case says what it guards and dir is below the directory of its command.
func (c *testCase) validate(dir string) error {
	if !strings.HasSuffix(c.Guards, ".") {
		return errors.New(`set "guards" in case.json to one sentence, ending in a period, that says what the case guards`)
	}

	command := filepath.Base(filepath.Dir(dir))
	if len(c.Args) == 0 || c.Args[0] != command {
		return fmt.Errorf("the case is in testdata/%s but runs %q; move it to the directory of its command", command, c.Args)
	}
	return nil
}

// failures returns the expectations that a run did not meet.
func (c *testCase) failures(code int, stdout, stderr string) []string {
	var found []string
	if code != c.Exit {
		found = append(found, fmt.Sprintf("exit status %d, want %d", code, c.Exit))
	}
	for _, expression := range c.JQ {
		if err := clitest.CheckJQ(expression, stdout); err != nil {
			found = append(found, fmt.Sprintf("%s: %v", expression, err))
		}
	}
	// Long lines are wrapped, so all white space is compared as one space.
	output := strings.ToLower(strings.Join(strings.Fields(stdout+"\n"+stderr), " "))
	for _, text := range c.Stderr {
		if !strings.Contains(output, strings.ToLower(text)) {
			found = append(found, fmt.Sprintf("the output lacks %q", text))
		}
	}
	for _, text := range c.Absent {
		if strings.Contains(output, strings.ToLower(text)) {
			found = append(found, fmt.Sprintf("the output contains %q", text))
		}
	}
	return found
}
