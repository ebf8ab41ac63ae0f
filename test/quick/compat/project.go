package main

import (
	"errors"
	"go/ast"
	"go/types"
	"os"
	"path/filepath"

	"golang.org/x/tools/go/packages"
)

const modulePath = "github.com/cozystack/affinityclass"

// project is a checkout with its product code type-checked. Tests and test/ are left out.
type project struct {
	dir      string
	packages []*packages.Package
}

func loadProject(dir string) (*project, error) {
	loaded, err := loadPackages(dir, packages.NeedSyntax|packages.NeedTypesInfo,
		"./affinityclass/...", "./cmd/...", "./config/...", "./lineage/...", "./webhook/...")
	return &project{dir: dir, packages: loaded}, err
}

// loadPackages loads packages with their types, and fails if any does not compile.
func loadPackages(dir string, mode packages.LoadMode, patterns ...string) ([]*packages.Package, error) {
	loaded, err := loadWithTypes(dir, mode, patterns)
	if err == nil {
		return loaded, nil
	}

	// A newer Go can write export data that our version of go/packages cannot read. Type-checking the
	// dependencies from source is slower, but needs no export data.
	return loadWithTypes(dir, mode|packages.NeedImports|packages.NeedDeps, patterns)
}

func loadWithTypes(dir string, mode packages.LoadMode, patterns []string) ([]*packages.Package, error) {
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode | packages.NeedName | packages.NeedTypes}, patterns...)
	for _, pkg := range loaded {
		for _, pkgErr := range pkg.Errors {
			err = errors.Join(err, pkgErr)
		}
	}
	return loaded, err
}

// inspect calls visit on the syntax of all product code, as ast.Inspect does.
func (p *project) inspect(visit func(*types.Info, ast.Node) bool) {
	for _, pkg := range p.packages {
		for _, file := range pkg.Syntax {
			ast.Inspect(file, func(n ast.Node) bool { return visit(pkg.TypesInfo, n) })
		}
	}
}

// readFiles returns the contents of the files that match a pattern relative to the checkout,
// by path.
func (p *project) readFiles(pattern string) (map[string][]byte, error) {
	paths, err := filepath.Glob(filepath.Join(p.dir, pattern))
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, path := range paths {
		if files[path], err = os.ReadFile(path); err != nil {
			return nil, err
		}
	}
	return files, nil
}
