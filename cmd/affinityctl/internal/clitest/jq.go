package clitest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/itchyny/gojq"
)

// ExpectJSON runs affinityctl with -o json. It fails the test unless the command exits with wantCode and the
// jq expression is true of the report. It returns standard error.
func ExpectJSON(t *testing.T, stdin string, wantCode int, expression string, args ...string) (stderr string) {
	t.Helper()
	code, stdout, stderr := Invoke(t, stdin, slices.Concat(args, []string{"-o", "json"})...)

	if code != wantCode {
		t.Errorf("affinityctl %v: exit status %d, want %d:\n%s%s", args, code, wantCode, stdout, stderr)
	}
	if err := CheckJQ(expression, stdout); err != nil {
		t.Errorf("affinityctl %v: %s: %v:\n%s%s", args, expression, err, stdout, stderr)
	}
	return stderr
}

// CheckJQ evaluates a jq expression on a JSON document. It returns an error if the expression yields no value,
// or if any of its values is false or null.
func CheckJQ(expression, document string) error {
	query, err := gojq.Parse(expression)
	if err != nil {
		return err
	}
	var input any
	if err := json.Unmarshal([]byte(document), &input); err != nil {
		return fmt.Errorf("standard output is not JSON: %w", err)
	}
	results := query.Run(input)
	value, ok := results.Next()
	if !ok {
		return errors.New("no result")
	}
	for ; ok; value, ok = results.Next() {
		if err, failed := value.(error); failed {
			return err
		}
		if value == nil || value == false {
			return fmt.Errorf("got %v", value)
		}
	}
	return nil
}
