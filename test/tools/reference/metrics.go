package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// This file reads the metrics from the calls that create them, and the alerts from the chart's rule file.

type metric struct {
	name, help string
	labels     []string
	note       string // the comment on the lines above the help text
	position   token.Position
}

// findMetrics returns the metrics that a file creates with prometheus.NewDesc(name, help, labels, ...) or
// with a constructor such as prometheus.NewCounterVec(options, labels).
func findMetrics(files *token.FileSet, file *ast.File) []metric {
	var metrics []metric
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			continue
		}
		function, ok := call.Fun.(*ast.SelectorExpr)
		if !ok || lastName(function.X) != "prometheus" {
			continue
		}

		name, help := fieldValue(call.Args[0], "Name"), fieldValue(call.Args[0], "Help")
		if function.Sel.Name == "NewDesc" {
			name, help = call.Args[0], call.Args[1]
		}
		if name == nil {
			continue
		}
		metrics = append(metrics, metric{
			name: stringValue(name), help: stringValue(help), labels: labelNames(call),
			note: commentAbove(files, file, help), position: files.Position(call.Pos()),
		})
	}
	return metrics
}

// fieldValue returns the value of a field in a struct literal, or nil.
func fieldValue(expression ast.Expr, name string) ast.Expr {
	literal, ok := expression.(*ast.CompositeLit)
	if !ok {
		return nil
	}
	for _, element := range literal.Elts {
		if field, ok := element.(*ast.KeyValueExpr); ok && lastName(field.Key) == name {
			return field.Value
		}
	}
	return nil
}

// labelNames returns the elements of the slice literal among the arguments of a call.
func labelNames(call *ast.CallExpr) []string {
	var names []string
	for _, argument := range call.Args[1:] {
		if list, ok := argument.(*ast.CompositeLit); ok {
			for _, element := range list.Elts {
				names = append(names, stringValue(element))
			}
		}
	}
	return names
}

func commentAbove(files *token.FileSet, file *ast.File, expression ast.Expr) string {
	if expression == nil {
		return ""
	}
	for _, comment := range file.Comments {
		if files.Position(comment.End()).Line == files.Position(expression.Pos()).Line-1 {
			return comment.Text()
		}
	}
	return ""
}

func (s *source) metricTable() (string, error) {
	rows := [][]string{{"Metric", "Meaning"}}
	byName := func(a, b metric) int { return cmp.Compare(a.name, b.name) }
	for _, m := range slices.SortedFunc(slices.Values(s.metrics), byName) {
		if m.name == "" || m.help == "" {
			return "", fmt.Errorf("%s: the metric needs a name and a help text, both as string literals", m.position)
		}
		series := m.name
		if len(m.labels) > 0 {
			series += "{" + strings.Join(m.labels, ",") + "}"
		}
		rows = append(rows, []string{code(series), prose(m.help + " " + m.note)})
	}
	return formatTable(rows), nil
}

// ruleFile holds the fields of a Prometheus rule file that the table shows.
type ruleFile struct {
	Groups []struct {
		Rules []struct {
			Alert, For          string
			Labels, Annotations map[string]string
		}
	}
}

func alertTable(file string) (string, error) {
	rows := [][]string{{"Alert", "Severity", "After", "What it means, and what to do"}}
	for _, group := range readDocuments[ruleFile](file)[0].Groups {
		for _, rule := range group.Rules {
			description := rule.Annotations["description"]
			if description == "" {
				return "", fmt.Errorf("%s: the alert %s has no description", file, rule.Alert)
			}
			rows = append(rows, []string{code(rule.Alert), rule.Labels["severity"], cmp.Or(rule.For, "0m"), prose(description)})
		}
	}
	return formatTable(rows), nil
}
