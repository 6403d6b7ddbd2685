// The containers of the last 24 hours, a lane each.
import {draw, make, soft} from "./elements.js";
import {get, query} from "./node.js";
import {date, dayLong} from "./words.js";
import {figures, plot} from "./plots.js";

const atOnce = 12, pagesAtMost = 5, pageLong = 1000;
const bad = ["failed", "crash", "out of memory", "abnormal", "start failure"]; // ends that top counts against an image

// runsOf reads the journal back to where the day begins. It gives nothing without a journal.
export async function runsOf(signal) {
  const events = [], begin = Date.now() - dayLong;
  for (let page = 0, before; page < pagesAtMost; page++) {
    let answer;
    try {
      answer = await get("journal" + query({limit: pageLong, before}), signal);
    } catch (e) {
      if (e.told || signal.aborted) throw e;
      return null;
    }
    if (answer.refused || !page && !answer.entries?.length) return null; // whoever watches writes at once
    events.unshift(...answer.entries);
    before = answer.entries[0]?.number;
    if (answer.entries.length < pageLong || Date.parse(answer.entries[0].at) < begin) break;
  }
  return containers(events, begin);
}

// containers pairs starts with ends. One that ends without a start ran before; one that does not end runs on.
function containers(events, begin) {
  const all = new Map(), now = Date.now();
  for (const e of events.filter(e => e.kind === "container")) {
    const at = Date.parse(e.at), c = all.get(e.id) ?? {runs: []};
    all.set(e.id, Object.assign(c, {name: e.name || c.name || e.id.slice(0, 12), image: e.image || c.image || ""}));
    const open = c.runs.at(-1)?.to === null && c.runs.at(-1);
    if (e.action === "start" || e.action === "found" && e.why === "running") open || c.runs.push({from: at, to: null});
    else if (e.action === "die" || e.action === "start-failed" || e.action === "found" && open) {
      const end = open || {from: e.action === "die" ? begin : at};
      if (!open) c.runs.push(end);
      Object.assign(end, {to: at, bad: bad.includes(e.class) && e.class});
    }
  }
  for (const c of all.values()) c.runs = c.runs.filter(r => (r.to ?? now) >= begin).map(r => ({...r, from: Math.max(r.from, begin)}));
  return [...all.values()].filter(c => c.runs.length).sort((a, b) => b.runs.at(-1).from - a.runs.at(-1).from);
}

export function lanes(all) {
  if (!all.length) return [soft("No container ran.")];
  const end = Date.now(), begin = end - dayLong, box = make("div"), clock = t => new Date(t).toTimeString().slice(0, 5);
  const more = all.length > atOnce && make("button", {type: "button", click: () => {
    box.replaceChildren(drawn(all));
    more.remove();
  }}, `All ${all.length} containers`);
  const drawn = list => plot("Containers in the last 24 hours", list.length * 30 + 36, width => {
    const left = width < 500 ? 90 : 230, x = t => left + (width - left) * (t - begin) / dayLong, letters = left / 7.2, cut = s => s.length > letters ? s.slice(0, letters - 1) + "…" : s;
    return [list.map((c, i) => {
      const y = 14 + i * 30;
      return [draw("text", {x: 0, y: y + 10}, cut(width < 500 || !c.image ? c.name : c.name + " · " + c.image), draw("title", {}, c.name + " · " + c.image)), draw("line", {class: "rule", x1: left, x2: width, y1: y + 20, y2: y + 20}),
        c.runs.map(r => [draw("rect", {class: "run", x: x(r.from), y, width: Math.max(x(r.to ?? end) - x(r.from), 2), height: 12, rx: 3}), r.bad && draw("rect", {class: "crash", x: x(r.to) - 4, y: y - 3, width: 5, height: 18}, draw("title", {}, r.bad))])];
    }), (width < 500 ? [0, 2, 4] : [0, 1, 2, 3, 4]).map(i => draw("text", {x: left + i * (width - left) / 4, y: list.length * 30 + 30, "text-anchor": ["start", "middle", "middle", "middle", "end"][i]}, i === 4 ? "now" : clock(begin + i * dayLong / 4)))];
  });
  box.append(drawn(all.slice(0, atOnce)));
  return [box, more, figures(["Container^", "Image^", "Started", "Stopped", "Failure"], all.flatMap(c => c.runs.map(r => [make("bdi", {}, c.name), make("bdi", {}, c.image), `${date(r.from)} ${clock(r.from)}`, r.to ? clock(r.to) : "running", r.bad || ""])))].filter(Boolean);
}
