// Optional enhancements: live updates, filters that apply on change, copy buttons and file upload.
// Every view also works without JavaScript.
"use strict";
document.documentElement.classList.add("scripted");
const view = document.getElementById("live"), state = document.getElementById("state");

// showScrollHints marks each drawing that is cut off, because a phone shows no scroll bar.
const showScrollHints = () => view.querySelectorAll(".scroll-hint").forEach(hint => {
  const drawing = hint.nextElementSibling;
  hint.hidden = drawing.scrollWidth <= drawing.clientWidth;
});
showScrollHints();
window.addEventListener("resize", showScrollHints);
view.addEventListener("toggle", showScrollHints, {capture: true}); // an open details element widens its table

// replaceView replaces the view, and keeps the keyboard focus and the open details elements.
const replaceView = ({sum, html}) => {
  if (sum === view.dataset.sum) return;
  const links = () => [...view.querySelectorAll("a, button, [tabindex]")];
  const at = links().indexOf(document.activeElement);
  const open = [...view.querySelectorAll("details")].map(each => each.open);
  view.innerHTML = html;
  view.dataset.sum = sum;
  view.querySelectorAll("details").forEach((each, i) => { each.open = open[i] ?? each.open; });
  showScrollHints();
  if (at >= 0) links()[at]?.focus({preventScroll: true});
};

// listen streams updates while the page is visible. A browser allows six connections per host, so
// background tabs and pages in the back/forward cache must not keep one open.
let events;
const listen = () => {
  events?.close();
  if (document.hidden) return;
  events = new EventSource(location.href);
  events.onmessage = ({data}) => {
    const update = JSON.parse(data);
    if (update.html) replaceView(update);
    state.textContent = update.lost ? `As of ${update.at}, possibly out of date: ${update.lost}` : `As of ${update.at} · live`;
    state.classList.toggle("lost", Boolean(update.lost));
  };
  events.onerror = () => {
    state.textContent = "Not live: affinityctl is not responding. This page may be out of date.";
    state.classList.add("lost");
  };
};

if ("live" in view.dataset) {
  listen();
  document.addEventListener("visibilitychange", listen);
}

// Only the filters of lists apply on change. A prediction waits until its form is complete.
document.querySelectorAll(".head .filter select").forEach(each => each.addEventListener("change", () => each.form.requestSubmit()));

document.querySelectorAll("input[data-into]").forEach(each => each.addEventListener("change", async () => {
  if (each.files[0]) each.form.elements[each.dataset.into].value = await each.files[0].text();
}));

// The listener is on the view, because a live update replaces the buttons.
view.addEventListener("click", async ({target}) => {
  if (!target.matches("[data-copy]")) return;
  const code = target.previousElementSibling;
  try {
    await navigator.clipboard.writeText(code.textContent);
    target.textContent = "Copied";
  } catch { // the clipboard needs HTTPS or loopback, and the user's permission
    getSelection().selectAllChildren(code);
    target.textContent = "Selected";
  }
  setTimeout(() => { target.textContent = "Copy"; }, 2000);
});
