package ui

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// layoutFaults is a script that lists what is glued, cut or broken on a page.
const layoutFaults = `(() => {
	const faults = [], all = selector => [...document.querySelectorAll(selector)];
	const add = (fault, element) => faults.push(fault + ": " + element.textContent.trim().slice(0, 80));

	if (document.documentElement.scrollWidth > document.documentElement.clientWidth) add("wider than the screen", document.body);

	// Only a graph and the table of a preview may scroll sideways.
	for (const element of all("#live *")) {
		const scrolls = getComputedStyle(element).overflowX === "auto" && element.scrollWidth > element.clientWidth;
		if (scrolls && !element.querySelector(".graph, .matrix")) add("cut", element);
	}

	for (const list of all("* + .feed, * + .steps")) {
		if (list.getBoundingClientRect().top - list.previousElementSibling.getBoundingClientRect().bottom < 4) add("touches what is above it", list);
	}

	for (const button of all(".action")) {
		if (button.getClientRects().length > 1) add("button on two lines", button);
	}

	for (const cell of all("td[data-is=Addresses]")) {
		const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT);
		while (texts.nextNode()) {
			for (const address of texts.currentNode.data.matchAll(/[0-9.]{7,}/g)) {
				const range = new Range();
				range.setStart(texts.currentNode, address.index);
				range.setEnd(texts.currentNode, address.index + address[0].length);
				if (range.getClientRects().length > 1) add("address on two lines", cell);
			}
		}
	}
	return faults;
})()`

func TestEveryView_Layout(t *testing.T) {
	at := startLabelledOnlyUI(t, "--snapshot", fixtureFile(t))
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
