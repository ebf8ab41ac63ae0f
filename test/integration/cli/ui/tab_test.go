package ui

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// screen is a viewport size and colour scheme.
type screen struct {
	name          string
	width, height int64
	dark          bool
	scale         float64
}

var screens = []screen{{"wide", 1280, 800, false, 1.5}, {"dark", 1280, 800, true, 1.5}, {"narrow", 390, 844, false, 2}}

// tabTimeout limits the lifetime of a tab. It allows for a busy machine.
const tabTimeout = 4 * time.Minute

// openTab opens a tab that emulates a screen. The test fails if the page logs anything to the
// console, except messages that contain one of the expected fragments.
func openTab(t testing.TB, s screen, expected ...string) context.Context {
	t.Helper()
	tab, closeTab := chromedp.NewContext(browser)
	if err := chromedp.Do(tab); err != nil { // no timeout here: the context of the first run controls the tab's lifetime
		t.Fatal(err)
	}
	limited, stop := context.WithTimeout(tab, tabTimeout)
	var read sync.WaitGroup
	messages := chromedp.Console(limited)
	var said []string
	read.Go(func() {
		for message, err := range messages {
			if err != nil {
				return
			}
			if !slices.ContainsFunc(expected, func(fragment string) bool { return strings.Contains(message.Text, fragment) }) {
				said = append(said, fmt.Sprintf("%s: %s", message.Type, message.Text))
			}
		}
	})
	t.Cleanup(func() {
		stop()
		read.Wait()
		closeTab()
		if len(said) > 0 {
			t.Errorf("the console has %q", said)
		}
	})
	scheme := "light"
	if s.dark {
		scheme = "dark"
	}
	do(t, limited, chromedp.EmulateViewport(s.width, s.height, chromedp.EmulateScale(s.scale)),
		chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
			_, err := cdp.Call(ctx, target, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
				Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}},
			})
			return err
		}))
	return limited
}

func do(t testing.TB, tab context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	if err := chromedp.Do(tab, steps...); err != nil {
		t.Fatal(err)
	}
}

// follow clicks the first element that matches a CSS selector, and waits for the next page.
func follow(t testing.TB, tab context.Context, selector string) {
	t.Helper()
	if !evaluate[bool](t, tab, fmt.Sprintf("!!document.querySelector(%q)", selector)) { // a click would wait for it
		t.Fatalf("the page has no %s:\n%s", selector, pageText(t, tab))
	}
	if _, err := chromedp.RunResponse(tab, chromedp.Click(chromedp.CSS(selector))); err != nil {
		t.Fatalf("%s: %v", selector, err)
	}
}

// evaluate returns the value of a JavaScript expression in the page.
func evaluate[T any](t testing.TB, tab context.Context, expression string) T {
	t.Helper()
	found, err := chromedp.Run(tab, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		t.Fatalf("%.80s: %v", expression, err)
	}
	return found
}

// pageText returns the visible text of the page, with whitespace collapsed.
func pageText(t testing.TB, tab context.Context) string {
	t.Helper()
	return strings.Join(strings.Fields(evaluate[string](t, tab, "document.body.innerText")), " ")
}

// The unmodified axe-core 4.14.1 from npm, and its checksum. Its licence is in the same directory.
const (
	rules    = "testdata/axe-core/axe.min.js"
	rulesSum = "29348999450cdf2849a8e70b7912fc2da85a849da39c0d0d5394f51d4a9ed95c"
)

// accessibilityViolations returns the page's violations of WCAG levels A and AA.
func accessibilityViolations(t testing.TB, tab context.Context) []string {
	t.Helper()
	text, err := os.ReadFile(rules)
	if err != nil {
		t.Fatal(err)
	}
	if sum := fmt.Sprintf("%x", sha256.Sum256(text)); sum != rulesSum {
		t.Fatalf("%s is another file: %s", rules, sum)
	}
	evaluate[bool](t, tab, string(text)+"\n;true")
	return evaluate[[]string](t, tab, `axe.run(document, {runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]})
		.then(found => found.violations.flatMap(rule => rule.nodes.map(node => rule.id + ": " + node.html.slice(0, 160) + " " + node.failureSummary)))`)
}

// fill sets the value of a form field, as if the user had typed it.
func fill(t testing.TB, tab context.Context, selector, value string) {
	t.Helper()
	quoted, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	evaluate[bool](t, tab, fmt.Sprintf(`(field => (field.value = %s, field.dispatchEvent(new Event("input", {bubbles: true}))))(document.querySelector(%q))`, quoted, selector))
}

// valueOf returns the value of a form field.
func valueOf(t testing.TB, tab context.Context, selector string) string {
	t.Helper()
	return evaluate[string](t, tab, fmt.Sprintf("document.querySelector(%q).value", selector))
}
