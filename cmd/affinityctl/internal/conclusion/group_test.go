package conclusion

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

func deniedPoint(namespace, name, problem string, fixes ...fix.Fix) Point {
	return Point{
		Object: inventory.Object{Kind: "Deployment", Namespace: namespace, Name: name},
		Conclusion: scan.Conclusion{
			Result: diagnose.ResultDenied, Reason: "Reason", Severity: diagnose.Problem, Advice: advise.Advice{Problem: problem, Fixes: fixes},
		},
	}
}

// withCause gives a Point a cause that does not depend on its text.
func withCause(p Point, term string) Point {
	p.Cause = advise.Cause{Reason: p.Reason, Term: term}
	return p
}

func misspelled(name, class string) Point {
	correct := fix.Fix{Kind: fix.NameClass, Text: "correct it", Command: "annotate " + name, Object: fix.Object{Kind: "Deployment", Name: name}}
	correct.Preposition = "on"
	return withCause(deniedPoint("shop", name, "Deployment "+name+" names "+class, correct), class)
}

func restarted(name, risk, patch string) Point {
	return deniedPoint("shop", name, "it has the old selector", fix.Fix{Text: "remove it", Patch: patch}.WithRisk(risk))
}

func reserved(namespace string) Point {
	return deniedPoint(namespace, "web", "the pool is reserved",
		fix.Fix{Kind: fix.RemoveConstraint, Actor: fix.User, Text: "leave the pool", Patch: "{}"},
		fix.Fix{Kind: fix.Correct, Text: "a fix that is not shown"},
		fix.Fix{Kind: fix.GrantClass, Actor: fix.Admin, Text: "grant it to " + namespace, Command: "patch"})
}

func lackingRoom(name, class string) Point {
	p := deniedPoint("shop", name, class+" has no room for "+name)
	p.Cause = advise.Cause{NoNode: restart.CauseCapacity, Classes: class}
	return p
}

func warned(p Point) Point {
	p.Result, p.Severity = diagnose.ResultTolerated, diagnose.Warning
	p.Cause, p.Problem = p.Advice.Key(), p.Problem+"; admitted in warn mode"
	return p
}

func TestEntries_PrintEachCauseOnce(t *testing.T) {
	tests := map[string]struct {
		points []Point
		want   string
	}{
		"the largest group is first, and has each command": {[]Point{misspelled("a", "btach"), misspelled("b", "genral"), misspelled("c", "genral")}, `
2 workloads would be denied (Reason)
  Deployment shop/b, shop/c
  for shop/b: Deployment b names genral
  fix: correct it on each of these workloads
  run: annotate b
  run: annotate c
Deployment shop/a: new Pods would be denied (Reason)
  Deployment a names btach
  fix: correct it on Deployment a
  run: annotate a
`},
		"a risk or a patch names its workloads": {[]Point{restarted("a", "it stops", "{}"), restarted("b", "", "{}"), restarted("c", "it stops", "[]")}, `
3 workloads would be denied (Reason)
  Deployment shop/a, shop/b, shop/c
  it has the old selector
  fix: remove it
  risk for shop/a, shop/c: it stops
  patch for shop/a, shop/b: {}
  patch for shop/c: []
`},
		"each workload keeps its own first fix": {[]Point{restarted("a", "", ""), deniedPoint("shop", "b", "it has the old selector", fix.Fix{Text: "edit its chart"})}, `
2 workloads would be denied (Reason)
  Deployment shop/a, shop/b
  it has the old selector
  for shop/a:
    fix: remove it
  for shop/b:
    fix: edit its chart
`},
		"the grant is second, without a command": {[]Point{reserved("shop"), reserved("blog")}, `
2 workloads would be denied (Reason)
  Deployment shop/web, blog/web
  the pool is reserved
  fix: leave the pool
  patch: {}
  or for shop/web: as an admin, grant it to shop
  or for blog/web: as an admin, grant it to blog
`},
		"the mode of a namespace does not split a cause": {[]Point{warned(deniedPoint("blog", "a", "no such class")), deniedPoint("shop", "b", "no such class")}, `
1 workload would be denied, 1 workload would violate the policy (Reason)
  Deployment shop/b, blog/a
  for shop/b: no such class
`},
		"the cause decides, and not the text": {[]Point{
			withCause(deniedPoint("shop", "a", "it requests 500m in eu-1a"), "eu-1a"), withCause(deniedPoint("shop", "b", "other words"), "eu-1a"),
			withCause(deniedPoint("shop", "c", "it requests 2 in eu-1b"), "eu-1b"),
		}, `
2 workloads would be denied (Reason)
  Deployment shop/a, shop/b
  for shop/a: it requests 500m in eu-1a
Deployment shop/c: new Pods would be denied (Reason)
  it requests 2 in eu-1b
`},
		"one workload has one cause twice": {[]Point{lackingRoom("a", "small"), lackingRoom("a", "small")}, `
Deployment shop/a: new Pods would be denied (Reason)
  small has no room for a
  also: new Pods would be denied (Reason)
`},
		"a full class is one cause": {[]Point{lackingRoom("a", "small"), lackingRoom("b", "small"), lackingRoom("c", "large"), deniedPoint("shop", "c", "another cause")}, `
2 workloads would be denied (Reason)
  Deployment shop/a, shop/b
  for shop/a: small has no room for a
Deployment shop/c: new Pods would be denied (Reason)
  large has no room for c
  also: new Pods would be denied (Reason)
  another cause
`},
	}
	for name, tt := range tests {
		if got := "\n" + strings.Join(Entries(GroupByCause(tt.points), 0), ""); got != tt.want {
			t.Errorf("%s: got%s\nwant%s", name, got, tt.want)
		}
	}
}

func TestEntry_NamesFiftyWorkloadsWithTheirCommands(t *testing.T) {
	var g Group
	for i := range output.MaxNamed + 2 {
		g = append(g, misspelled(fmt.Sprint("workload-", i), "genral"))
	}

	text := g.Entry("", 0)
	if !strings.Contains(text, "shop/workload-49 and 2 more") || strings.Count(text, "run: annotate") != output.MaxNamed {
		t.Errorf("got %s", text)
	}
	for line := range strings.Lines(text) {
		if len(line) > output.MaxLine+1 {
			t.Errorf("a line has %d characters: %s", len(line), line)
		}
	}
}

func TestDescribeAll_ShowsFixOnceForEachObject(t *testing.T) {
	group := func(name, problem string) Group {
		advice := advise.Advice{Problem: problem, Fixes: []fix.Fix{{Text: "grant the class"}}}
		return Group{{Object: inventory.Object{Name: name}, Conclusion: scan.Conclusion{Advice: advice}}}
	}

	entries := DescribeAll([]Group{group("web", "first"), group("web", "second"), group("db", "first")})
	for i, want := range []int{1, 0, 1} {
		if got := len(entries[i].Fixes); got != want {
			t.Errorf("entry %d has %d fixes, want %d", i, got, want)
		}
	}
}
