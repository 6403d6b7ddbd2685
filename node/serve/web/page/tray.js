// What is on its way: one line under the header, and on request the list.
import {action, at, draw, make, write} from "./elements.js";
import {ask, get, lost, token} from "./node.js";
import {brief, bytes, duration, isLink, linkName, to} from "./words.js";

const busy = 2000, idle = 6000; // milliseconds between looks
const listeners = new Set(), lines = new Map();
let before = null, again, fetches = [];

const nameOf = f => isLink(f.ref || f.target) ? linkName(f.ref || f.target) : brief(f.ref || f.target);
const left = f => f.rate > 0 && f.total ? duration((f.total - f.done) / f.rate) + " left" : "";
const size = f => f.total ? `${bytes(f.done)} of ${bytes(f.total)}` : "looking for peers";

function bar() {
  const done = draw("rect", {class: "done", height: 6, rx: 3, width: 0});
  return {svg: draw("svg", {viewBox: "0 0 220 6", preserveAspectRatio: "none", "aria-hidden": "true"}, draw("rect", {class: "track", width: 220, height: 6, rx: 3}), done), set: f => done.setAttribute("width", f.total ? 220 * f.done / f.total : 0)};
}

const first = bar(), name = make("b"), others = make("span"), verb = make("span"), amount = make("span"), time = make("span", {class: "soft wide"}), failed = make("span", {class: "no-word end"}), waits = make("span", {class: "soft"}), list = make("ul", {hidden: true});
const summary = make("button", {type: "button", "aria-expanded": "false", click: () => {
  list.hidden = !list.hidden;
  summary.setAttribute("aria-expanded", String(!list.hidden));
}}, make("span", {class: "name"}, verb, " ", name, " ", others), first.svg, amount, time, failed, waits, make("span", {"aria-hidden": "true"}, "▾"));

// line is a fetch of the list. It stays as long as the fetch does; only its text and bar change.
function line(f) {
  const progress = bar(), words = make("span", {class: "small soft end"}), link = make("a", {href: to(f.ref || f.target)}, nameOf(f));
  const stop = f.id && action("Stop", nameOf(f), async () => {
    await ask("DELETE", "fetches/" + encodeURIComponent(f.id));
    await watch.now();
  });
  return {li: make("li", {}, link, progress.svg, words, stop), set(now) {
    progress.set(now);
    write(words, now.state === "running" ? [size(now), now.rate > 0 && bytes(now.rate) + "/s", left(now)].filter(Boolean).join(" · ") : now.why || "queued");
    const text = now.state === "failed" ? "Dismiss" : "Stop";
    if (stop && stop.textContent !== text) {
      write(stop, text);
      stop.setAttribute("aria-label", text + " " + nameOf(f));
    }
  }};
}

function show(now) {
  const open = now.filter(f => f.state !== "done"), running = open.filter(f => f.state === "running"), f = running[0] ?? open[0], sum = field => running.reduce((n, r) => n + r[field], 0);
  const count = state => open.filter(f => f.state === state).length, all = {done: sum("done"), total: running.every(r => r.total) && sum("total"), rate: sum("rate")};
  at("tray").hidden = !open.length;
  if (!f) {
    list.hidden = true;
    summary.setAttribute("aria-expanded", "false");
  } else {
    write(verb, {running: "Fetching", waiting: "Queued:", failed: "Cannot fetch"}[f.state]);
    write(name, nameOf(f));
    write(others, running.length > 1 ? `and ${running.length - 1} more` : "");
    first.set(all);
    write(amount, running.length ? size(all) : "");
    write(time, left(all));
    write(failed, count("failed") ? count("failed") + " failed" : "");
    write(waits, count("waiting") ? count("waiting") + " queued" : "");
  }
  const key = f => f.id || f.target, keys = new Set(open.map(key));
  for (const [k, l] of lines) {
    if (keys.has(k)) continue;
    const had = l.li.contains(document.activeElement);
    l.li.remove();
    lines.delete(k);
    if (had) (list.querySelector("button") ?? summary).focus();
  }
  for (const f of open) {
    if (!lines.has(key(f))) {
      lines.set(key(f), line(f));
      list.append(lines.get(key(f)).li);
    }
    lines.get(key(f)).set(f);
  }
}

// tell has screen readers say what began, ended or failed since the last look, and marks on the page what is here now.
function tell(now) {
  const news = [];
  for (const f of now) {
    if (before?.get(f.id) === f.state || !f.id) continue;
    if (f.state === "done") {
      if (!before) continue;
      document.querySelectorAll(`[data-digest="${CSS.escape(f.digest)}"]`).forEach(e => e.hidden = false);
    }
    if (before && f.state !== "waiting") news.push({running: "Fetching ", done: "Fetched ", failed: "Cannot fetch "}[f.state] + nameOf(f));
  }
  if (news.length) at("news").textContent = news.join(". ");
  before = new Map(now.filter(f => f.id).map(f => [f.id, f.state]));
}

export const watch = {
  // each calls a function with all fetches, now and after each look, until the signal.
  each(signal, f) {
    listeners.add(f);
    signal.addEventListener("abort", () => listeners.delete(f));
    f(fetches);
  },
  async now() {
    clearTimeout(again);
    if (!token || document.hidden || lost) return;
    try {
      const [asked, {transfers}] = await Promise.all([get("fetches"), get("activity")]);
      const names = new Set(asked.fetches.flatMap(f => [f.target, f.ref])), recent = f => Date.now() - Date.parse(f.ended) < 600000;
      fetches = [...asked.fetches.filter(f => f.state !== "failed" || recent(f)), ...(transfers ?? []).filter(t => !names.has(t.target)).map(t => ({...t, state: "running"}))];
      show(fetches);
      tell(fetches);
      listeners.forEach(f => f(fetches));
    } catch {
      if (!token || lost) return;
    }
    clearTimeout(again);
    again = setTimeout(watch.now, fetches.some(f => f.state === "running") ? busy : idle);
  },
  stop() {
    clearTimeout(again);
    at("tray").hidden = true;
    before = null;
  },
};
at("tray").append(summary, list);
document.addEventListener("visibilitychange", watch.now);
