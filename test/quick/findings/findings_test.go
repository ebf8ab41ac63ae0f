// Package findings_test checks that each kind of finding is complete.
package findings_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// These tests read the source, because the kinds of findings, their advice and the values of --fail-on are internal to
// three packages, and each compiles if it omits a finding.

const stages = "cmd/internal/scan/"

// namesIn returns the identifiers in a top-level function or variable.
func namesIn(t *testing.T, path, name string) map[string]bool {
	names := map[string]bool{}
	for node := range ast.Preorder(declarationOf(t, path, name)) {
		if identifier, ok := node.(*ast.Ident); ok {
			names[identifier.Name] = true
		}
	}
	return names
}

func declarationOf(t *testing.T, path, name string) ast.Node {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "../../../"+path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		function, isFunction := node.(*ast.FuncDecl)
		variable, isVariable := node.(*ast.ValueSpec)
		if isFunction && function.Name.Name == name || isVariable && variable.Names[0].Name == name {
			return node
		}
	}
	t.Fatalf("%s does not declare %s", path, name)
	return nil
}

// rowsOf returns the columns of each row of a table, without package names and quotes.
func rowsOf(t *testing.T, path, name string) map[string][]string {
	text := func(e ast.Expr) string {
		return strings.Trim(strings.TrimPrefix(types.ExprString(e), "diagnose."), `"`)
	}
	rows := map[string][]string{}
	for _, element := range declarationOf(t, path, name).(*ast.ValueSpec).Values[0].(*ast.CompositeLit).Elts {
		row := element.(*ast.KeyValueExpr)
		for _, column := range row.Value.(*ast.CompositeLit).Elts {
			rows[text(row.Key)] = append(rows[text(row.Key)], text(column))
		}
	}
	return rows
}

func TestFindings_HaveAdvice(t *testing.T) {
	described := namesIn(t, stages+"advise/findings.go", "describe")
	concluded := namesIn(t, stages+"advise/conclusion.go", "OnConclusion")
	fromVerdict := []string{"Blocked", "DeniedLater", "DeniedIfRecreated", "RestoreWaits", "Tolerated", "Outside", "MayBeOutside", "VerdictUnknown"}
	onlyRules := []string{"VolumeOutside", "AwaitsAutoscalerToMove"}

	for kind := range rowsOf(t, stages+"diagnose/severity.go", "rules") {
		if !described[kind] && !concluded[kind] && !slices.Contains(slices.Concat(fromVerdict, onlyRules), kind) {
			t.Errorf("the finding %s has no advice; add a case to describe in advise/findings.go", kind)
		}
	}
}

func TestFindings_HaveFailOnGroup(t *testing.T) {
	byResult := rowsOf(t, "cmd/affinityctl/internal/conclusion/table.go", "table")
	byReason := namesIn(t, "cmd/affinityctl/internal/cmdutil/fail_on.go", "problemReasons")
	// No group selects these. They stop no Pod, or only explain a finding that does.
	informational := []string{
		"DeniedIfRecreated", "NeedsAddedConstraint", "LimitedByAddedConstraint", "AnnotationInactive", "Skewed", "SingleDomain",
		"NodeAgentInDeny", "CertManagerInDeny", "TemplateOutdated", "QueuedByKueue", "ReleaseKeyMistake", "ClassChanging", "NoDaemonNodes",
	}

	for kind, rule := range rowsOf(t, stages+"diagnose/severity.go", "rules") {
		const failOnColumn = 2
		row := byResult[rule[0]]
		hasGroup := row != nil && row[failOnColumn] != "nil" || byReason[rule[1]]
		if hasGroup == slices.Contains(informational, kind) {
			t.Errorf("the finding %s needs either a --fail-on group in cmdutil/fail_on.go, or an entry in informational", kind)
		}
	}
}
