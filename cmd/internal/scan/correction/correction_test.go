package correction

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/webhook/fix"
)

func TestFix_JoinsStepsAndMergesNames(t *testing.T) {
	var c, other Correction
	c.AddFor(KeepNamedClass, "gpu", "Deployment train")
	if got := c.Fix(); got.Actor != fix.User {
		t.Errorf("an edit of a workload needs the actor %s", got.Actor)
	}

	c.AddFor(KeepGrant, "gpu", "ml")
	other.AddFor(KeepGrant, "gpu", "lab", "ml")
	other.AddFor(KeepSelector, "spot", "pool=spot")
	c.Merge(other)

	want := fix.Fix{Kind: fix.CorrectChange, Actor: fix.Admin,
		Text: `keep Deployment train in class "gpu", and keep lab, ml in spec.exclusive.namespaces of class "gpu", and keep the selector pool=spot in class "spot"`}
	if diff := cmp.Diff(want, c.Fix()); diff != "" {
		t.Error(diff)
	}
	if !c.Has(KeepGrant, "lab", "ml") || c.Has(KeepGrant, "shop") || other.Has(KeepNamedClass) {
		t.Errorf("Has disagrees with the steps %+v and %+v", c.steps, other.steps)
	}
}

func TestFix_EveryKindHasAValidFormat(t *testing.T) {
	for kind := range kinds {
		var c Correction
		c.AddFor(kind, "subject", "first-name")
		if text := c.Fix().Text; strings.Contains(text, "%!") || !strings.Contains(text, "first-name") {
			t.Errorf("kind %d has the text %q", kind, text)
		}
	}
}

func TestKey_IgnoresOnlyNames(t *testing.T) {
	key := func(kind Kind, subject, name string) string {
		var c Correction
		c.AddFor(kind, subject, name)
		return c.Key()
	}

	got := key(KeepGrant, "gpu", "ml")
	if got != key(KeepGrant, "gpu", "lab") || got == key(KeepGrant, "spot", "ml") || got == key(KeepAllowed, "gpu", "ml") {
		t.Errorf("the key %q must depend on the kind and the subject, and on nothing else", got)
	}
}

func TestOrder(t *testing.T) {
	grant := fix.Fix{Kind: fix.GrantClass, Text: "grant the class"}
	edit := fix.Fix{Kind: fix.RemoveConstraint, Text: "remove the selector"}.If("if it can run elsewhere")
	var none, keepsClass, keepsGrant Correction
	keepsClass.AddFor(KeepSelector, "gpu", "pool=gpu")
	keepsGrant.AddFor(KeepGrant, "gpu", "ml")

	for name, tt := range map[string]struct {
		correction Correction
		fixes      []fix.Fix
		want       []string
	}{
		"the correction leads": {keepsClass, []fix.Fix{edit, grant},
			[]string{`keep the selector pool=gpu in class "gpu"`, "if it can run elsewhere, remove the selector", "if you mean it, grant the class"}},
		"a fix repeats the correction": {keepsGrant, fix.Order([]fix.Fix{grant}), []string{`keep ml in spec.exclusive.namespaces of class "gpu"`}},
		"no correction":                {none, []fix.Fix{grant, edit}, []string{edit.Line(), "if you mean it, grant the class"}},
		"a fix joins an ordered grant": {none, append(fix.Order([]fix.Fix{grant}), edit), []string{edit.Line(), "if you mean it, grant the class"}},
		"only a grant":                 {none, []fix.Fix{grant}, []string{"change it to run on nodes that it may use", "if you mean it, grant the class"}},
	} {
		var got []string
		for _, f := range tt.correction.Order(tt.fixes) {
			got = append(got, f.Line())
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
