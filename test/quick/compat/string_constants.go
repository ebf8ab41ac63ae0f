package main

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// This file lists the reasons, labels, metric names and HTTP paths that must stay compatible.

// Reasons, labels, metric names and HTTP paths are recognized by the form of the string
// constants in the source, wherever those are.
var (
	reasonPattern = regexp.MustCompile(`^([A-Z][a-z]+[A-Za-z0-9]*)$`)
	labelPattern  = regexp.MustCompile(`^((?:[a-z.-]+\.)?cozystack\.io/[\w.-]*)$`)
	metricPattern = regexp.MustCompile(`^(affinity_[a-z_]+)$`)
	pathPattern   = regexp.MustCompile(`^(?:GET |POST )?(/[a-z{][a-z{}$/-]*)$`)

	// notServed matches JSON pointers, paths of the Kubernetes API, runtime metrics and directories.
	notServed = regexp.MustCompile(`^/(spec|metadata|status|apis?|gc|memory|certs)(/|$)`)
	// manifestPath matches the path of a webhook or probe in a rendered manifest.
	manifestPath = regexp.MustCompile(`(?m)\bpath: (/[a-z/-]+)`)
)

// describeReasons lists the reasons of verdicts, conditions and Events, along with the values
// of other enumerations: declared constants in CamelCase, and literals assigned to a Reason field.
func describeReasons(p *project) ([]string, error) {
	var values []string
	p.inspect(func(info *types.Info, n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			if c, ok := info.Defs[n].(*types.Const); ok {
				values = appendString(values, c.Val())
			}
		case *ast.KeyValueExpr:
			if key, ok := n.Key.(*ast.Ident); ok && strings.EqualFold(key.Name, "reason") {
				values = appendString(values, info.Types[n.Value].Value)
			}
		}
		return true
	})
	return extract(reasonPattern, values), nil
}

// describeLabels lists the keys of labels, annotations and finalizers.
func describeLabels(p *project) ([]string, error) {
	return extract(labelPattern, stringConstants(p)), nil
}

func describeMetrics(p *project) ([]string, error) {
	return extract(metricPattern, stringConstants(p)), nil
}

// describeHTTPPaths lists the paths in the source. It adds the paths that the manifests in
// config/ call, because the server composes some of them at run time.
func describeHTTPPaths(p *project) ([]string, error) {
	lines := slices.DeleteFunc(extract(pathPattern, stringConstants(p)), notServed.MatchString)
	manifests, err := p.readFiles("config/*/*.yaml")
	for _, text := range manifests {
		for _, match := range manifestPath.FindAllSubmatch(text, -1) {
			lines = append(lines, string(match[1])+" in config/")
		}
	}
	return lines, err
}

// stringConstants returns the value of every constant string expression, except for
// suffixes that are appended to a variable.
func stringConstants(p *project) []string {
	var values []string
	suffixes := map[ast.Expr]bool{}
	p.inspect(func(info *types.Info, n ast.Node) bool {
		expr, ok := n.(ast.Expr)
		if !ok {
			return true
		}
		if value := info.Types[expr].Value; value != nil {
			if !suffixes[expr] {
				values = appendString(values, value)
			}
			return false
		}
		if sum, ok := expr.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
			suffixes[sum.Y] = true
		}
		return true
	})
	return values
}

func appendString(values []string, value constant.Value) []string {
	if value != nil && value.Kind() == constant.String {
		return append(values, constant.StringVal(value))
	}
	return values
}

// extract returns the first submatch of each value that matches pattern.
func extract(pattern *regexp.Regexp, values []string) []string {
	var found []string
	for _, value := range values {
		if match := pattern.FindStringSubmatch(value); match != nil {
			found = append(found, match[1])
		}
	}
	return found
}
