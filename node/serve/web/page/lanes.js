// The containers of the last 24 hours, a lane each.
import {draw, make, soft} from "./elements.js";
import {intervals} from "./intervals.js";
import {get, query} from "./node.js";
import {date, dayLong} from "./words.js";
import {figures, plot} from "./plots.js";

const atOnce = 12, pagesAtMost = 5, pageLong = 1000;
const clock = t => new Date(t).toTimeString().slice(0, 5), moment = t => `${date(t)} ${clock(t)}`;

// runsOf reads the last 24 hours of the journal. It gives nothing without a journal.
export async function runsOf(signal) {
  const read = (since, limit, before) => get("journal" + query({since, limit, before}), signal);
  try {
    const begin = Date.now() - dayLong, since = new Date(begin).toISOString();
    const {entries, period = {}, next} = await read(since, pageLong);
    if (!next) return null;
    for (let page = 1; entries.length === page * pageLong && entries[0].number; page++) {
      if (page === pagesAtMost) {
        const cut = Date.parse(entries[0].at), later = await read(entries[0].at, 1);
        const lacks = [`the list is cut before ${moment(cut)}; dockchain journal shows the rest`, ...period.lacks ?? []];
        return {...intervals(entries, {...later.period, gaps: period.gaps}, cut), lacks};
      }
      entries.unshift(...(await read(since, pageLong, entries[0].number)).entries);
    }
    return {...intervals(entries, period, begin), lacks: period.lacks ?? []};
  } catch (e) {
    if (e.told || signal.aborted) throw e;
    return null;
  }
}

export function lanes({containers: all, gaps, lacks}) {
  const notes = [...gaps.map(g => `the journal has a gap from ${moment(g.from)} to ${moment(g.to)}`), ...lacks]
    .map(text => soft(text[0].toUpperCase() + text.slice(1) + "."));
  if (!all.length) return [soft(notes.length ? "No container was recorded." : "No container ran."), ...notes];
  const end = Date.now(), begin = end - dayLong, box = make("div");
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
  return [box, more, ...notes, figures(["Container^", "Image^", "Started", "Stopped", "Failure"], all.flatMap(c => c.runs.map(r => [make("bdi", {}, c.name), make("bdi", {}, c.image), moment(r.from), r.to ? clock(r.to) : "running", r.bad || ""])))].filter(Boolean);
}
