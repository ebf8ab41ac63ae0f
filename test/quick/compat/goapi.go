package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/exp/apidiff"
)

// apidiff tolerates a renamed type only within one package, and ignores the members of types
// from internal packages. So the API of all public packages is printed as the source of a
// single package, with one declaration per line, and apidiff compares two such packages.
// Source text also stays readable in a diff and does not depend on the Go version.
//
// In that package, placement.Snapshot is named Affinityclass_placement_Snapshot. Types that
// users can reach but cannot name get an unexported name, which apidiff lets change.

// describeGoAPI prints the declarations of all public packages and of the types they expose.
func describeGoAPI(p *project) ([]string, error) {
	printer := &apiPrinter{packages: map[string]*types.Package{}, declared: map[string]bool{}}
	for _, pkg := range p.packages {
		if pkg.Name == "main" || isInternal(pkg.PkgPath) {
			continue
		}
		for _, name := range pkg.Types.Scope().Names() {
			if token.IsExported(name) {
				printer.declare(pkg.Types.Scope().Lookup(name))
			}
		}
	}
	return printer.lines, nil
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

func isOwn(pkg *types.Package) bool {
	return pkg != nil && strings.HasPrefix(pkg.Path(), modulePath+"/")
}

type apiPrinter struct {
	lines    []string
	packages map[string]*types.Package // by import path
	declared map[string]bool           // by flattened name
}

func (a *apiPrinter) printf(format string, args ...any) {
	a.lines = append(a.lines, fmt.Sprintf(format, args...))
}

var nonIdentifier = regexp.MustCompile(`\W`)

// declare prints the declaration of a package-level object once, and returns its flattened name.
func (a *apiPrinter) declare(object types.Object) string {
	path := strings.TrimPrefix(object.Pkg().Path(), modulePath+"/")
	name := nonIdentifier.ReplaceAllString(path, "_") + "_" + object.Name()
	if object.Exported() && !isInternal(path) {
		name = strings.ToUpper(name[:1]) + name[1:]
	}
	if a.declared[name] {
		return name
	}
	a.declared[name] = true

	switch object := object.(type) {
	case *types.Const:
		a.declareConst(name, object)
	case *types.Var:
		a.printf("var %s %s", name, a.typeString(object.Type()))
	case *types.Func:
		a.printf("func %s%s", name, a.signature(object))
	case *types.TypeName:
		a.declareType(name, object)
	}
	return name
}

func (a *apiPrinter) declareConst(name string, c *types.Const) {
	value := c.Val().ExactString()
	switch {
	case c.Val().Kind() == constant.String && strings.Contains(value, " "):
		value = `"prose may change"`
	case c.Val().Kind() == constant.Float:
		value = "1.0*" + value // the exact form is a fraction of integers
	}
	if basic, ok := c.Type().(*types.Basic); ok && basic.Info()&types.IsUntyped != 0 {
		a.printf("const %s = %s", name, value)
		return
	}
	a.printf("const %s %s = %s", name, a.typeString(c.Type()), value)
}

func (a *apiPrinter) declareType(name string, object *types.TypeName) {
	if alias, ok := object.Type().(*types.Alias); ok {
		params, _ := a.typeParams(alias.TypeParams())
		a.printf("type %s%s = %s", name, params, a.typeString(types.Unalias(alias)))
		return
	}
	named := object.Type().(*types.Named)
	params, args := a.typeParams(named.TypeParams())
	switch underlying := named.Underlying().(type) {
	case *types.Interface:
		a.printf("type %s%s %s", name, params, a.interfaceString(underlying))
		return
	case *types.Struct:
		fields := a.fields(named, underlying, map[*types.Struct]bool{})
		if !types.Comparable(named) {
			fields = append(fields, "_ func()") // stands for the unexported fields that prevent ==
		}
		a.printf("type %s%s struct{%s}", name, params, strings.Join(fields, "; "))
	default:
		a.printf("type %s%s %s", name, params, a.typeString(underlying))
	}

	valueMethods := types.NewMethodSet(named)
	for selection := range types.NewMethodSet(types.NewPointer(named)).Methods() {
		method := selection.Obj().(*types.Func)
		// Methods of other modules' types come with the embedded field.
		if !method.Exported() || !isOwn(method.Pkg()) {
			continue
		}
		receiver := name + args
		if valueMethods.Lookup(nil, method.Name()) == nil {
			receiver = "*" + receiver
		}
		a.printf("func (%s) %s%s", receiver, method.Name(), a.signature(method))
	}
}

// fields returns the exported fields of s that can be selected on outer. An embedded type of
// this module would change its field name when flattened, so its fields are listed instead.
func (a *apiPrinter) fields(outer types.Type, s *types.Struct, visited map[*types.Struct]bool) []string {
	if visited[s] {
		return nil
	}
	visited[s] = true
	var fields []string
	for field := range s.Fields() {
		selected, _, _ := types.LookupFieldOrMethod(outer, true, field.Pkg(), field.Name())
		base := types.Unalias(field.Type())
		if pointer, ok := base.(*types.Pointer); ok {
			base = types.Unalias(pointer.Elem())
		}
		named, _ := base.(*types.Named)
		embedsForeign := field.Embedded() && named != nil && !isOwn(named.Obj().Pkg())
		switch {
		case !field.Exported() || selected != field:
		case embedsForeign:
			fields = append(fields, a.typeString(field.Type()))
		default:
			fields = append(fields, field.Name()+" "+a.typeString(field.Type()))
		}
		if inner, ok := base.Underlying().(*types.Struct); ok && field.Embedded() && !embedsForeign {
			fields = append(fields, a.fields(outer, inner, visited)...)
		}
	}
	return fields
}

func (a *apiPrinter) interfaceString(i *types.Interface) string {
	if !i.IsMethodSet() {
		return a.typeString(i)
	}
	var methods []string
	for method := range i.Methods() {
		if method.Exported() {
			methods = append(methods, method.Name()+a.signature(method))
		} else if !slices.Contains(methods, "sealed()") {
			methods = append(methods, "sealed()")
		}
	}
	return "interface{" + strings.Join(methods, "; ") + "}"
}

// typeParams returns a type parameter list with and without constraints: "[T any]" and "[T]".
func (a *apiPrinter) typeParams(list *types.TypeParamList) (params, args string) {
	if list.Len() == 0 {
		return "", ""
	}
	for param := range list.TypeParams() {
		params += param.Obj().Name() + " " + a.typeString(param.Constraint()) + ","
		args += param.Obj().Name() + ","
	}
	return "[" + params + "]", "[" + args + "]"
}

func (a *apiPrinter) signature(f *types.Func) string {
	return strings.TrimPrefix(a.typeString(f.Type()), "func")
}

var qualifiedName = regexp.MustCompile(`«([^»]+)»\.(\w+)`)

// typeString prints a type with flattened names, and declares or imports what it refers to.
func (a *apiPrinter) typeString(t types.Type) string {
	text := types.TypeString(t, func(pkg *types.Package) string {
		a.packages[pkg.Path()] = pkg
		return "«" + pkg.Path() + "»"
	})
	return qualifiedName.ReplaceAllStringFunc(text, func(qualified string) string {
		match := qualifiedName.FindStringSubmatch(qualified)
		pkg, name := a.packages[match[1]], match[2]
		if isOwn(pkg) {
			return a.declare(pkg.Scope().Lookup(name))
		}
		importName := nonIdentifier.ReplaceAllString(pkg.Path(), "_")
		a.printf("import %s %q", importName, pkg.Path())
		return importName + "." + name
	})
}

// findGoAPIBreaks type-checks both descriptions against today's dependencies and returns the
// changes that apidiff considers incompatible.
func findGoAPIBreaks(released, current []string) ([]string, error) {
	var imports []string
	for _, line := range slices.Concat(released, current) {
		if fields := strings.Fields(line); fields[0] == "import" {
			path, err := strconv.Unquote(fields[2])
			if err != nil {
				return nil, err
			}
			imports = append(imports, path)
		}
	}
	loaded, err := loadPackages(".", 0, imports...)
	if err != nil {
		return nil, err
	}
	dependencies := importer{}
	for _, pkg := range loaded {
		dependencies[pkg.PkgPath] = pkg.Types
	}

	before, err := parseAPI(released, dependencies)
	if err != nil {
		return nil, fmt.Errorf("baseline: %w", err)
	}
	after, err := parseAPI(undoGenericMoves(released, current), dependencies)
	if err != nil {
		return nil, fmt.Errorf("current API: %w", err)
	}
	var breaks []string
	for _, change := range apidiff.Changes(before, after).Changes {
		if !change.Compatible {
			breaks = append(breaks, strings.Replace(change.Message, ": ", "\t", 1))
		}
	}
	return breaks, nil
}

var genericAlias = regexp.MustCompile(`^type (\w+)\[.*\] = (\w+)\[`)

// undoGenericMoves gives a generic type its released name back if that name is now an alias
// of it. apidiff follows ordinary aliases, but not generic ones.
func undoGenericMoves(released, current []string) []string {
	result := slices.Clone(current)
	for i, line := range current {
		match := genericAlias.FindStringSubmatch(line)
		if match == nil || !definesGeneric(released, match[1]) {
			continue
		}
		target := regexp.MustCompile(`\b` + match[2] + `\[`)
		result[i] = ""
		for j := range result {
			result[j] = target.ReplaceAllString(result[j], match[1]+"[")
		}
	}
	return result
}

func definesGeneric(lines []string, name string) bool {
	return slices.ContainsFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "type "+name+"[") && !genericAlias.MatchString(line)
	})
}

type importer map[string]*types.Package

func (i importer) Import(path string) (*types.Package, error) { return i[path], nil }

func parseAPI(lines []string, dependencies importer) (*types.Package, error) {
	imports, declarations := "", ""
	for _, line := range lines {
		if strings.HasPrefix(line, "import ") {
			imports += line + "\n"
		} else {
			declarations += line + "\n"
		}
	}
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "go-api", "package api\n"+imports+declarations, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			function.Body = &ast.BlockStmt{} // generic functions must have a body
		}
	}
	config := types.Config{Importer: dependencies, IgnoreFuncBodies: true}
	return config.Check("api", fset, []*ast.File{file}, nil)
}
