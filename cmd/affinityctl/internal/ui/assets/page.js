// All can be read without this. It renews a view when the server says that it has changed,
// and spares a click where a list is chosen from.
"use strict";
document.documentElement.classList.add("scripted");
const view = document.getElementById("live"), state = document.getElementById("state");

// renew replaces the view, and leaves the keyboard where it was.
const renew = ({sum, html}) => {
  if (sum === view.dataset.sum) return;
  const links = () => [...view.querySelectorAll("a, [tabindex]")];
  const at = links().indexOf(document.activeElement);
  const open = [...view.querySelectorAll("details")].map(each => each.open);
  view.innerHTML = html;
  view.dataset.sum = sum;
  view.querySelectorAll("details").forEach((each, i) => { each.open = open[i] ?? each.open; });
  if (at >= 0) links()[at]?.focus({preventScroll: true});
};

// listen hears of changes while the view is seen. A browser has six connections to one host: views
// in other tabs, and those that it keeps for the way back, must not hold them.
let events;
const listen = () => {
  events?.close();
  if (document.hidden) return;
  events = new EventSource(location.href);
  events.onmessage = ({data}) => {
    const news = JSON.parse(data);
    if (news.html) renew(news);
    state.textContent = news.lost ? `As of ${news.at}, possibly out of date: ${news.lost}` : `As of ${news.at} · live`;
    state.classList.toggle("lost", Boolean(news.lost));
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

document.querySelectorAll(".filter select").forEach(each => each.addEventListener("change", () => each.form.requestSubmit()));

document.querySelectorAll("input[data-into]").forEach(each => each.addEventListener("change", async () => {
  if (each.files[0]) each.form.elements[each.dataset.into].value = await each.files[0].text();
}));
