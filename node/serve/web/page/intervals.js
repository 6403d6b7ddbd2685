// Turns a period of the journal into the times at which each container ran.

/**
 * @typedef {{at: string, action: string, id: string, name?: string, image?: string, why?: string, class?: string,
 *   since?: string}} Entry
 * @typedef {{running?: Entry[], possible?: Entry[], gaps?: Entry[]}} Period
 * @typedef {{from: number, to: number | null, bad?: string}} Run
 * @typedef {{name: string, image: string, runs: Run[]}} Container
 */

const bad = ["failed", "crash", "out of memory", "abnormal", "start failure"]; // ends that top counts against an image

/**
 * intervals pairs starts with ends. A container that ends without a start ran before; one that does not end runs on.
 * @param {Entry[]} entries
 * @param {Period} period
 * @param {number} begin
 */
export function intervals(entries, period, begin) {
  /** @type {Map<string, Container>} */
  const all = new Map();
  const earlier = [...period.running ?? [], ...period.possible ?? []]
    .map(e => ({...e, action: "start", at: new Date(begin).toISOString()}));
  for (const e of [...earlier, ...entries].filter(e => e.id)) {
    const at = Date.parse(e.at), c = all.get(e.id) ?? {name: e.id.slice(0, 12), image: "", runs: []};
    all.set(e.id, Object.assign(c, {name: e.name || c.name, image: e.image || c.image}));
    const last = c.runs[c.runs.length - 1], isOpen = last?.to === null;
    const end = {to: at, bad: bad.find(name => name === e.class)};
    if (e.action === "start" || e.action === "found" && (e.why === "running" || e.why === "paused")) {
      if (!isOpen) c.runs.push({from: at, to: null});
    } else if (isOpen && ["die", "start-failed", "found", "destroy"].includes(e.action)) {
      Object.assign(last, end);
    } else if (e.action === "die" || e.action === "start-failed") {
      c.runs.push({from: e.action === "die" ? last?.to ?? begin : at, ...end});
    }
  }
  const lastStart = (/** @type {Container} */ c) => c.runs[c.runs.length - 1].from;
  return {
    containers: [...all.values()].filter(c => c.runs.length).sort((a, b) => lastStart(b) - lastStart(a)),
    gaps: (period.gaps ?? []).map(e => ({from: Date.parse(e.since ?? e.at), to: Date.parse(e.at)})),
  };
}
