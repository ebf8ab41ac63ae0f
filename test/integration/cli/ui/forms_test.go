package ui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const (
	shortFormButton    = `main form button`
	manifestFormButton = `#manifest-form button`
)

func TestImpact_AnswersWhatWasEntered(t *testing.T) {
	at := startUI(t, "--snapshot", fixtureFile(t))
	tab := openTab(t, screens[0], "status of 400", "status of 404") // for invalid input, and for the missing node
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/?namespace=analytics"))
	follow(t, tab, `nav a[href*="/impact"]`)
	if left := valueOf(t, tab, "#manifest-form [name=namespace]"); left != "" {
		t.Errorf("the namespace %q of the overview would limit a manifest", left)
	}

	for _, tt := range []struct{ what, of, to, want, colour string }{
		{"mode", "tenant-globex", "deny", "Effect on all namespaces of setting namespace tenant-globex to deny mode: The change", ""},
		{"label", "fra1-a", "rack=r1 disk-", "Effect on all namespaces of labelling node fra1-a with rack=r1 disk-: The change fails", "headline.denied"},
		{"label", "fra1-a", "rack=r1", "The change is safe", "headline.kept"},
		{"label", "fra1-a", "disk: ssd", `"disk:" is not a label`, "stop"},
		{"label", "fra1-a", "", "Enter at least one label", "stop"},
		{"label", "fra1-z", "rack=r1", "Node fra1-z does not exist", "stop"},
	} {
		for field, value := range map[string]string{"what": tt.what, "of": tt.of, "to": tt.to} {
			fill(t, tab, "[name="+field+"]", value)
		}
		follow(t, tab, shortFormButton)
		assertShows(t, tab, tt.to, tt.want)
		assertOmits(t, tab, tt.to, "standard input", "document 1")
		if tt.colour != "" && !evaluate[bool](t, tab, `!!document.querySelector("#live .`+tt.colour+`")`) {
			t.Errorf("%q does not get the colour %q", tt.to, tt.colour)
		}
		assertAccessible(t, tab, screens[0], tt.to)
	}
}

func TestForms_ConflictingInputsAreAnError(t *testing.T) {
	at := startUI(t, "--snapshot", fixtureFile(t))
	tab := openTab(t, screens[0], "status of 400")
	base := logIn(t, tab, at)

	do(t, tab, chromedp.Navigate(base+"/drain?class=amsterdam"))
	assertShows(t, tab, "the class", "All nodes in class amsterdam: The maintenance of 4 nodes")
	fill(t, tab, "[name=node]", "fra1-b")
	follow(t, tab, shortFormButton)
	assertShows(t, tab, "the class and a node", "Enter either nodes or a class")
	fill(t, tab, "[name=class]", "")
	follow(t, tab, shortFormButton)
	assertShows(t, tab, "the node", "The drain of fra1-b")

	do(t, tab, chromedp.Navigate(base+"/preview?object=deployment/postgres&namespace=tenant-acme"))
	assertShows(t, tab, "the object", "Preview of deployment/postgres:")
	fill(t, tab, "[name=manifest]", previewManifest)
	follow(t, tab, manifestFormButton)
	assertShows(t, tab, "the object and a manifest", "Enter either a manifest or an existing object")
	fill(t, tab, "[name=object]", "")
	follow(t, tab, manifestFormButton)
	assertShows(t, tab, "the manifest", "Preview of Deployment search:")
}

func TestImpact_KeepsTheManifest(t *testing.T) {
	// Each workload names another missing class, so each gets a row of its own, and they fill two pages.
	var manifest strings.Builder
	for i := range 101 {
		fmt.Fprintf(&manifest, `---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: app%d, annotations: {affinity.cozystack.io/class: class%[1]d}},
  spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main, image: a}]}}}}
`, i)
	}
	manifest.WriteString("# " + strings.Repeat("%", 760<<10) + "\n") // three times as long in the request

	at := startUI(t, "--snapshot", fixtureFile(t))
	tab := openTab(t, screens[0], "status of 400")
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/impact"), chromedp.Click(chromedp.CSS("details.ask summary")))
	fill(t, tab, "[name=manifest]", manifest.String())
	follow(t, tab, manifestFormButton)
	assertShows(t, tab, "no namespace", "select a namespace")

	fill(t, tab, "#manifest-form [name=namespace]", "analytics")
	follow(t, tab, manifestFormButton)
	assertShows(t, tab, "the first page", "Effect on namespace analytics only of applying Deployment app0,", "Page 1 of 2")
	follow(t, tab, `.pages a[rel=next]`)
	assertShows(t, tab, "the second page", "Page 2 of 2", "Deployment analytics/app")
	if valueOf(t, tab, "[name=manifest]") != manifest.String() {
		t.Error("the manifest was lost")
	}
}

// Both forms are filled in. The change of the short form is safe, and that of the manifest fails.
func TestImpact_EnterSubmitsTheFormThatHasTheFocus(t *testing.T) {
	const manifest = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: frankfurt}, spec: {nodeSelector: {disk: none}}}"
	const shortAnswer, manifestAnswer = "labelling node fra1-a with rack=r1: The change is safe", "AffinityClass frankfurt: The change fails"
	at := startUI(t, "--snapshot", fixtureFile(t))
	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)

	open := func(field string) {
		do(t, tab, chromedp.Navigate(base+"/impact?what=label&of=fra1-a&to=rack%3Dr1"), chromedp.Click(chromedp.CSS("details.ask summary")))
		fill(t, tab, "[name=manifest]", manifest)
		fill(t, tab, "#manifest-form [name=namespace]", "tenant-acme")
		do(t, tab, chromedp.Focus(chromedp.CSS("main [name="+field+"]")))
	}
	for field, want := range map[string]string{"of": shortAnswer, "to": shortAnswer, "namespace": manifestAnswer, "delete": manifestAnswer} {
		open(field)
		if _, err := chromedp.RunResponse(tab, chromedp.KeyEvent(kb.Enter)); err != nil {
			t.Fatalf("%s: %v", field, err)
		}
		assertShows(t, tab, "Enter in "+field, want)

		// The answer must not stand below the input of the other form.
		other := map[string]string{shortAnswer: "manifest", manifestAnswer: "of"}[want]
		if left := valueOf(t, tab, "[name="+other+"]"); left != "" {
			t.Errorf("after Enter in %s, the field %s has %q", field, other, left)
		}
	}

	// In the other two fields, Enter starts a line or opens the list.
	for _, field := range []string{"manifest", "what"} {
		open(field)
		evaluate[bool](t, tab, `window.addEventListener("submit", event => { event.preventDefault(); event.stopPropagation(); window.submitted = event.target.id; }, {capture: true}), true`)
		do(t, tab, chromedp.KeyEvent(kb.Enter))
		if form := evaluate[string](t, tab, `window.submitted ?? ""`); form == "manifest-form" || form != "" && field == "manifest" {
			t.Errorf("Enter in %s submits %s", field, form)
		}
	}
}
