package placement_test

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// readTypeDoc returns the documentation of a type, as go doc reads it from the file that declares it.
func readTypeDoc(t *testing.T, file, name string) *doc.Type {
	t.Helper()
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	pkg, err := doc.NewFromFiles(positions, []*ast.File{parsed}, "placement")
	if err != nil {
		t.Fatal(err)
	}

	i := slices.IndexFunc(pkg.Types, func(declared *doc.Type) bool { return declared.Name == name })
	if i < 0 {
		t.Fatalf("%s does not declare %s", file, name)
	}
	return pkg.Types[i]
}

// go doc omits the methods of a type that is embedded from another package.
func TestGoDoc_ShowsHowToFillSnapshot(t *testing.T) {
	methods := readTypeDoc(t, "snapshot.go", "Snapshot").Methods
	for _, name := range []string{"SetNode", "SetPod"} {
		if !slices.ContainsFunc(methods, func(method *doc.Func) bool { return method.Name == name }) {
			t.Errorf("go doc does not show Snapshot.%s", name)
		}
	}
}

// go doc omits the fields of an alias, so its comment has to list them.
func TestGoDoc_ShowsFieldsOfScores(t *testing.T) {
	for _, value := range []any{placement.Candidate{}, placement.NodeScore{}, placement.Term{}, placement.Affinity{}} {
		alias := reflect.TypeOf(value)
		comment := readTypeDoc(t, "verdict.go", alias.Name()).Doc
		for field := range alias.Fields() {
			if !regexp.MustCompile(`(?m)^\t\*?` + field.Name + ` `).MatchString(comment) {
				t.Errorf("the comment of %s does not list the field %s", alias.Name(), field.Name)
			}
		}
	}
}
