package fix

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

var (
	correction = Fix{Kind: CorrectChange, Actor: Admin, Text: "keep the class"}
	edit       = Fix{Kind: RemoveToleration, Actor: User, Text: "remove the toleration", Command: "kubectl patch", Patch: "{}"}
	removal    = Fix{Kind: RemoveConstraint, Actor: User, Text: "remove the selector"}
	addNodes   = Fix{Kind: AddNodes, Actor: Admin, Text: "add a node"}
	otherClass = Fix{Kind: ChooseClass, Actor: User, Text: "choose a class", LeavesClass: true}
	anyNode    = Fix{Kind: RemoveConstraint, Actor: User, Text: "remove the architecture", DropsPlatform: true}
	move       = Fix{Kind: MoveData, Actor: User, Text: "move the data"}
	grant      = Fix{Kind: GrantClass, Actor: Admin, Text: "grant the class"}
	exempt     = Fix{Kind: Exempt, Actor: Admin, Text: "exempt it"}
	optOut     = Fix{Kind: Correct, Actor: Admin, Text: "opt out", Object: Object{Kind: "Namespace"}, Field: "metadata.annotations"}
)

func TestOrder(t *testing.T) {
	for name, tt := range map[string]struct{ fixes, want []Fix }{
		"none":                            {nil, nil},
		"every group":                     {[]Fix{grant, move, anyNode, otherClass, addNodes}, []Fix{addNodes, otherClass, anyNode, move, grant}},
		"a platform is not dropped first": {[]Fix{anyNode, grant}, []Fix{stayInside, anyNode, grant}},
		"a group keeps its order":         {[]Fix{exempt, addNodes, grant, edit}, []Fix{addNodes, edit, exempt, grant}},
		"all widen access":                {[]Fix{grant, exempt}, []Fix{stayInside, grant, exempt}},
		"an opt-out widens access":        {[]Fix{optOut, otherClass}, []Fix{otherClass, optOut}},
	} {
		got := Order(tt.fixes)
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if diff := cmp.Diff(got, Order(got)); diff != "" {
			t.Errorf("%s: a second call changes the result:\n%s", name, diff)
		}
	}
}

func TestRecommend(t *testing.T) {
	for name, tt := range map[string]struct {
		fixes  []Fix
		want   string
		others []Fix
	}{
		"none":               {nil, "", nil},
		"one way":            {[]Fix{edit, otherClass}, "remove the toleration: kubectl patch", []Fix{otherClass}},
		"both ways":          {[]Fix{edit, otherClass, grant, exempt}, "remove the toleration; or, as an admin, grant the class", []Fix{otherClass, exempt}},
		"both need an admin": {[]Fix{addNodes, exempt}, "as an admin, add a node; or exempt it", nil},
		"a conflict":         {[]Fix{removal, addNodes, otherClass}, "remove the selector; or choose a class", []Fix{addNodes}},
		"another platform":   {[]Fix{otherClass, anyNode}, "choose a class; or remove the architecture", nil},
		"an opt-out":         {[]Fix{otherClass, optOut}, "choose a class", []Fix{optOut}},
		"a correction":       {[]Fix{correction, grant}, "as an admin, keep the class", []Fix{grant}},
	} {
		recommendation := Recommend(tt.fixes)
		got, others := recommendation.Joined(), recommendation.Others
		if got.String() != tt.want || !cmp.Equal(others, tt.others) {
			t.Errorf("%s: got %q and %v, want %q and %v", name, got, others, tt.want, tt.others)
		}
	}
}
