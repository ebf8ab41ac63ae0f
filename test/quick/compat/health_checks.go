package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/types"
)

// probePaths maps each method of a controller-runtime manager that registers a check to the path that serves it.
var probePaths = map[string]string{"AddHealthzCheck": "/healthz/", "AddReadyzCheck": "/readyz/"}

// describeHealthChecks lists the path of each named check, such as /readyz/classes. A probe can request these paths.
// describeHTTPPaths misses them, because controller-runtime composes them at run time.
func describeHealthChecks(p *project) (paths []string, err error) {
	p.inspect(func(info *types.Info, n ast.Node) bool {
		function, ok := n.(*ast.FuncDecl)
		if !ok {
			return true
		}
		found, findErr := findHealthChecks(info, function)
		paths, err = append(paths, found...), errors.Join(err, findErr)
		return false
	})
	return paths, err
}

// findHealthChecks returns the paths of the checks that a function registers. If a name is not a constant, the function
// is assumed to loop over a map literal.
func findHealthChecks(info *types.Info, function *ast.FuncDecl) ([]string, error) {
	var paths []string
	for n := range ast.Preorder(function) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			continue
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		if !ok || probePaths[method.Sel.Name] == "" {
			continue
		}

		names := appendString(nil, info.Types[call.Args[0]].Value)
		if len(names) == 0 {
			names = mapLiteralKeys(info, function)
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("%s calls %s with an unknown name; use a constant, or a map literal in that function", function.Name, method.Sel)
		}
		for _, name := range names {
			paths = append(paths, probePaths[method.Sel.Name]+name)
		}
	}
	return paths, nil
}

func mapLiteralKeys(info *types.Info, function *ast.FuncDecl) []string {
	var keys []string
	for n := range ast.Preorder(function) {
		if entry, ok := n.(*ast.KeyValueExpr); ok {
			keys = appendString(keys, info.Types[entry.Key].Value)
		}
	}
	return keys
}
