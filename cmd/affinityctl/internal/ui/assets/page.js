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

// The age of the data is measured with this browser's clock, so that the banner needs nothing from the server.
const maxAgeMillis = 30000;
let dataTime = Date.now() - view.dataset.age;
let failure = {}; // the last update, if its refresh has failed

// showFreshness shows a banner if the page is not current, and otherwise removes it.
const banner = document.getElementById("stale");
const showFreshness = () => {
  const at = view.dataset.at;
  const reason = failure.lost ?? (Date.now() - dataTime > maxAgeMillis ? "its refresh has not finished yet." : "");
  let text = reason && `This page is from ${at}, and possibly out of date: ${reason}`;
  if (failure.deleted) text = `${failure.deleted} was deleted. This page is from ${at}, when it still existed.`;

  const setText = (element, text) => { if (element.textContent !== text) element.textContent = text; }; // a screen reader announces each assignment
  setText(banner, text);
  banner.hidden = !text;
  setText(state, `As of ${at}${text || !isConnected ? "" : " · live"}`);
};

// showData records the time of the data that the view now has.
const showData = ({at, age}) => {
  view.dataset.at = at;
  dataTime = Date.now() - age;
};

const retryMillis = 5000;
const silenceMillis = 20000; // four missed heartbeats

const notResponding = "affinityctl is not responding.";

// readError returns the message of a response that has failed.
const readError = async response => {
  const hasMessage = response.headers.get("Content-Type")?.startsWith("text/plain");
  return hasMessage ? (await response.text()).trim() : `The request ended with status ${response.status}.`;
};

// readRefusal returns why the stream is refused, which an EventSource does not reveal. After a restart of affinityctl,
// the token has changed, or the manifest is no longer stored.
const readRefusal = () => fetch(location.href, {headers: {Accept: "text/event-stream"}, signal: AbortSignal.timeout(retryMillis)})
  .then(response => response.ok ? notResponding : readError(response))
  .catch(() => notResponding);

// listen streams updates while the page is visible. A browser allows six connections per host, so
// background tabs and pages in the back/forward cache must not keep one open.
let events, timer, isConnected = false;
const listen = () => {
  events?.close();
  clearTimeout(timer);
  isConnected = false;
  showFreshness();
  if (document.hidden) return;

  // An EventSource notices no connection that hangs, and gives up after an error status of a proxy.
  const reconnect = async () => {
    const failed = events, wasRefused = failed.readyState === EventSource.CLOSED;
    failed.close();
    clearTimeout(timer);
    const lost = wasRefused ? await readRefusal() : notResponding;
    if (events !== failed) return; // the page has connected again meanwhile

    timer = setTimeout(listen, retryMillis);
    failure = {lost};
    showFreshness();
  };
  const awaitNextEvent = () => {
    clearTimeout(timer);
    timer = setTimeout(reconnect, silenceMillis);
  };

  events = new EventSource(location.href);
  awaitNextEvent();
  events.onerror = reconnect;
  events.addEventListener("heartbeat", awaitNextEvent);
  events.onmessage = ({data}) => {
    awaitNextEvent();
    const update = JSON.parse(data);
    isConnected = true;
    failure = update.lost ? update : {};
    if (update.html) replaceView(update);
    if (update.at) showData(update);
    showFreshness();
  };
};

const startListening = () => {
  listen();
  document.addEventListener("visibilitychange", listen);
  setInterval(showFreshness, 500);
};

// retry repeats the request of a page that shows an error, until the error has passed.
let isEdited = false;
document.addEventListener("input", () => { isEdited = true; });
const retry = async () => {
  const text = document.hidden ? "" : await fetch(location.href, {headers: {Accept: "text/html"}}).then(response => response.text()).catch(() => "");
  const fresh = new DOMParser().parseFromString(text, "text/html").getElementById("live");
  if (!fresh || "retry" in fresh.dataset) {
    if (fresh && fresh.textContent !== view.textContent) replaceView({sum: fresh.textContent, html: fresh.innerHTML}); // another error
    setTimeout(retry, retryMillis);
  } else if (!isEdited) {
    location.reload(); // also restores the options of the form
  } else {
    replaceView({sum: fresh.dataset.sum, html: fresh.innerHTML});
    showData(fresh.dataset);
    state.textContent = `As of ${fresh.dataset.at}`;
    if ("live" in fresh.dataset) startListening();
  }
};

if ("live" in view.dataset) startListening();
if ("retry" in view.dataset) {
  state.textContent = "Trying again every few seconds";
  setTimeout(retry, retryMillis);
}

// Only the filters of lists apply on change. A prediction waits until its form is complete.
document.querySelectorAll(".head .filter select").forEach(each => each.addEventListener("change", () => each.form.requestSubmit()));

// resetForm restores the values that belong to the page's result. A manifest is kept, because it may be unfinished.
const resetForm = form => {
  const manifest = form.querySelector("textarea"), text = manifest?.value;
  form.reset();
  if (manifest) manifest.value = text;
};

// After Back, a browser restores what the user entered last, although that belongs to the page that followed. It does
// so after pageshow, so the reset needs a timer.
window.addEventListener("pageshow", ({persisted}) => {
  const isRevisited = persisted || performance.getEntriesByType("navigation")[0]?.type !== "navigate";
  if (isRevisited) setTimeout(() => document.querySelectorAll("main form").forEach(resetForm));
});

// If a POST loads an error page, the browser saves its body, with the manifest, in the user's profile. So the script
// sends the form, and then loads the page of the result. After an error, the form stays as it is.
document.getElementById("manifest-form")?.addEventListener("submit", async event => {
  event.preventDefault();
  const form = event.target, body = new URLSearchParams(new FormData(form, event.submitter));
  const response = await fetch(form.action, {method: "POST", body, headers: {Accept: "text/uri-list"}}).catch(() => null);
  if (response?.status === 201) return location.assign(response.headers.get("Location"));

  const error = document.getElementById("unsent");
  error.textContent = `The form was not sent: ${response ? await readError(response) : notResponding}`;
  error.hidden = false;
});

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
