package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFindUnintendedNames(t *testing.T) {
	released := []string{"type P_Old struct{A int}", "func (*P_Old) Keep()", "func P_Released()", "type P_Former struct{}", "func (P_Former) Moved()"}
	current := []string{
		`import k8s_io_api "k8s.io/api"`, "type P_Old struct{A int; B int}", "func (P_Old) Keep()", "func P_Released()",
		"func (*P_Old) Add()", "const P_Limit = 1", "func P_Meant()", "type P_Set[T any,] struct{}", "func (P_Set[T,]) Has(T) bool",
		"type p_internal_Hidden struct{}", "func (p_internal_Hidden) Method()",
		"type P_Former = P_Old", "func (P_Old) Moved()",
	}
	var got []string
	for _, problem := range findUnintendedNames(released, current, []string{"P_Meant", "P_Released", "P_Gone"}) {
		name, _, _ := strings.Cut(problem, "\t")
		got = append(got, name)
	}
	if diff := cmp.Diff([]string{"P_Limit", "P_Old.Add", "P_Set", "P_Set.Has", "P_Released", "P_Gone"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
