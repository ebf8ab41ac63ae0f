package ui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// layoutFaults is a script that lists what is glued, cut or broken on a page.
const layoutFaults = `(() => {
	const faults = [], all = selector => [...document.querySelectorAll(selector)];
	const add = (fault, element) => faults.push(fault + ": " + element.textContent.trim().slice(0, 80));

	if (document.documentElement.scrollWidth > document.documentElement.clientWidth) add("wider than the screen", document.body);

	// Only the table of a preview may scroll sideways.
	for (const element of all("#live *")) {
		const scrolls = getComputedStyle(element).overflowX === "auto" && element.scrollWidth > element.clientWidth;
		if (scrolls && !element.querySelector(".matrix")) add("cut", element);
	}

	for (const list of all("* + .feed")) {
		if (list.getBoundingClientRect().top - list.previousElementSibling.getBoundingClientRect().bottom < 4) add("touches what is above it", list);
	}

	for (const button of all(".action")) {
		if (button.getClientRects().length > 1) add("button on two lines", button);
	}

	// Only a name that is longer than any word may break between two letters.
	for (const cell of all("#live td, #live th")) {
		const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT);
		while (texts.nextNode()) {
			for (const word of texts.currentNode.data.matchAll(/(?<!\S)([0-9.]{7,}|\(?[A-Za-z]{2,18}[),:.]?)(?!\S)/g)) {
				const range = new Range();
				range.setStart(texts.currentNode, word.index);
				range.setEnd(texts.currentNode, word.index + word[0].length);
				if (range.getClientRects().length > 1) add(word[0] + " is on two lines", cell);
			}
		}
	}
	for (const label of document.querySelectorAll(".legend span:not(:empty)")) {
		if (label.offsetHeight > label.offsetWidth) add("a label is a column", label);
	}
	return faults;
})()`

// longNames has objects whose names have the greatest length, and no place to break a line.
var longNames = strings.ReplaceAll(`
---
{apiVersion: v1, kind: Namespace, metadata: {name: LONG, labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/default-class: LONG}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: LONG}, spec: {nodeSelector: {pool: LONG}}}
---
{apiVersion: v1, kind: Node, metadata: {name: LONG, labels: {pool: LONG}}, spec: {taints: [{key: LONG, effect: NoSchedule}]}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: LONG, namespace: LONG}}
---
{apiVersion: v1, kind: Pod, metadata: {name: LONG, namespace: LONG, labels: {helm.toolkit.fluxcd.io/name: LONG, helm.toolkit.fluxcd.io/namespace: LONG}},
  spec: {nodeName: fra1-a, containers: [{name: main, image: example.com/long}]}}`, "LONG", strings.Repeat("m0n", 21))

func TestEveryView_Layout(t *testing.T) {
	file := filepath.Join(t.TempDir(), "long.yaml")
	objects.Must(t, os.WriteFile(file, []byte(fixtureText(t)+longNames), 0o600))

	// The rules decide which results the pages have to fit.
	t.Run("labelled only", func(t *testing.T) {
		checkLayout(t, startUI(t, "--snapshot", file, "--platform-all=off", "--platform-inject=false", "--reserved-nodes=off"))
	})
	t.Run("default rules", func(t *testing.T) { checkLayout(t, startUI(t, "--snapshot", file)) })
}

func checkLayout(t *testing.T, at string) {
	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)
	for _, view := range expectedViews {
		do(t, tab, chromedp.Navigate(base+view.path))
		for _, width := range []int64{360, 768, 1024, 1280} {
			do(t, tab, chromedp.EmulateViewport(width, 800))
			for _, fault := range evaluate[[]string](t, tab, layoutFaults) {
				t.Errorf("%.60s at %d pixels: %s", view.path, width, fault)
			}
		}
	}
}
