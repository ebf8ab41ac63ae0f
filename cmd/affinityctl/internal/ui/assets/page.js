// Optional enhancements: live updates, copy buttons and file upload.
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

const parse = html => new DOMParser().parseFromString(html, "text/html").body;

// labelOf returns what distinguishes an item from its neighbours. It leaves out counts, such as "2 Pods need".
const labelOf = item => {
  const title = item.querySelector("th, h3, .heading");
  const link = item.matches("a") ? item : item.querySelector("a[href]");
  if (link && !title) return link.getAttribute("href");
  return (title ?? item.firstChild)?.textContent.replace(/(^|\s)\d+( \S+){1,2}/g, "");
};

// identifyItems gives a row, an entry or a link the same ID in two versions of the view, wherever it has moved.
const identifyItems = (...versions) => {
  const ids = new Map();
  for (const version of versions) {
    const seen = new Map();
    for (const item of version.querySelectorAll("tr, li, article, .member, a[href]")) {
      const name = [item.parentElement.closest("[id^=item-]")?.id, item.tagName, labelOf(item)].join(" ");
      seen.set(name, (seen.get(name) ?? 0) + 1);

      const key = `${name} ${seen.get(name)}`;
      if (!ids.has(key)) ids.set(key, `item-${ids.size}`);
      item.id = ids.get(key);
    }
  }
};

// updateView changes only the nodes that differ, so the others keep the focus, the selection and their open details.
const updateView = fresh => {
  const focused = view.contains(document.activeElement) ? document.activeElement : null;
  identifyItems(view, fresh);
  Idiomorph.morph(view, [...fresh.childNodes], {morphStyle: "innerHTML", callbacks: {beforeAttributeUpdated: name => name !== "open" && name !== "value"}});
  showScrollHints();

  // A link is replaced if the heading of its entry has changed.
  if (focused && focused !== document.activeElement) {
    const same = focused.isConnected ? focused : [...view.querySelectorAll("a[href]")].find(link => link.href === focused.href);
    same?.focus({preventScroll: true});
  }
};

// updateOptions gives the lists of the form their present options, and keeps what the user has chosen.
const updateOptions = fresh => fresh.querySelectorAll("select, datalist").forEach(list => {
  const shown = document.querySelector(list.id ? `datalist#${list.id}` : `select[name=${list.name}]`);
  const values = ({options}) => [...options].map(option => option.value).join("\n");
  if (!shown || values(shown) === values(list)) return;

  const chosen = shown.selectedOptions?.[0];
  shown.replaceChildren(...list.options);
  if (!chosen) return;
  shown.value = chosen.value;
  if (shown.selectedIndex < 0) { // the cluster no longer has it
    shown.append(chosen);
    shown.value = chosen.value;
  }
});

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
    if (update.html && update.sum !== view.dataset.sum) {
      view.dataset.sum = update.sum;
      updateView(parse(update.html));
      updateOptions(parse(update.form ?? ""));
    }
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
const retry = async () => {
  const text = document.hidden ? "" : await fetch(location.href, {headers: {Accept: "text/html"}, signal: AbortSignal.timeout(silenceMillis)})
    .then(response => response.text()).catch(() => "");
  const page = parse(text), fresh = page.querySelector("#live");
  if (!fresh) return setTimeout(retry, retryMillis);

  const keepsFailing = "retry" in fresh.dataset;
  const hasForm = [...document.forms].some(form => !view.contains(form));
  if (!keepsFailing && !hasForm) return location.reload(); // the error page lacks the form of the view

  view.dataset.sum = fresh.dataset.sum;
  showData(fresh.dataset);
  if (fresh.textContent !== view.textContent) updateView(fresh);
  updateOptions(page);
  if (keepsFailing) return setTimeout(retry, retryMillis);

  state.textContent = `As of ${fresh.dataset.at}`;
  if ("live" in fresh.dataset) startListening();
};

if ("live" in view.dataset) startListening();
if ("retry" in view.dataset) {
  state.textContent = "Trying again every few seconds";
  setTimeout(retry, retryMillis);
}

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
  const form = event.target, body = new URLSearchParams(new FormData(form));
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
