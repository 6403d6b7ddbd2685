// The overview's "What does it save?": where pulled bytes came from, and the most pulled images.
import {chips, make} from "./elements.js";
import {bytes, date} from "./words.js";
import {bars, figures, key} from "./plots.js";
import {card, entryList, imageLink, listEntry} from "./cards.js";

/**
 * @typedef {{bytes_from_disk: number, bytes_from_peers: number, bytes_from_upstream: number}} Sources
 * @typedef {Sources & {start: string}} Interval
 * @typedef {"hours" | "days"} Period
 * @typedef {import("./overview.js").Overview} Overview
 */

const periodNames = {hours: "24 hours", days: "30 days"};

/**
 * Returns the total bytes from the disk, from other nodes and from registries, in that order.
 * @param {Sources[]} records
 * @param {boolean} inSite
 */
export function sourceTotals(records, inSite) {
  /** @param {keyof Sources} field */
  const sum = field => records.reduce((total, record) => total + record[field], 0);
  return [
    {colour: "disk", name: "disk", size: sum("bytes_from_disk")},
    {colour: "near", name: inSite ? "members and peers" : "peers", size: sum("bytes_from_peers")},
    {colour: "registry", name: "registries", size: sum("bytes_from_upstream")},
  ];
}

/** @param {ReturnType<typeof sourceTotals>} sources */
export const sourceLegend = sources =>
  sources.map(source => key(source.colour, `${source.name} ${bytes(source.size)}`));

/**
 * @param {Overview} overview
 * @param {Period} period
 * @returns {import("./cards.js").Answer}
 */
export function savingsAnswer(overview, period) {
  const [disk, peers, registries] = sourceTotals(overview[period], false);
  const saved = disk.size + peers.size, total = saved + registries.size;
  const portion = total ? `${Math.round(100 * saved / total)}% of ${bytes(total)}` : "Nothing pulled";
  return {tone: "none", text: bytes(saved), detail: `${portion} in ${periodNames[period]}`};
}

/**
 * @param {Overview} overview
 * @param {Period} period
 * @param {(period: Period) => void} onPeriod
 */
export function trafficCard(overview, period, onPeriod) {
  const totals = sourceTotals(overview[period], !!overview.site), unit = period === "hours" ? "Hour" : "Day";
  const columns = overview[period].map(interval => {
    const sources = sourceTotals([interval], !!overview.site), start = new Date(interval.start);
    const name = period === "hours" ? start.toTimeString().slice(0, 5) : date(start).replace(/ \d+$/, "");
    const title = name + ": " + sources.map(source => `${bytes(source.size)} from ${source.name}`).join(", ");
    return {name, title, sources, parts: sources.map(source => [source.colour, source.size])};
  });
  const rows = columns
    .filter(column => column.sources.some(source => source.size))
    .map(column => [column.name, ...column.sources.map(source => bytes(source.size))]);
  const chart = bars("Pulled bytes by source and " + unit.toLowerCase(), columns);
  chart.dataset.key = columns.map(column => column.title).join();
  return card("Where pulls came from", chips("Period", Object.entries(periodNames), period, onPeriod),
    chart,
    make("p", {class: "small line"}, sourceLegend(totals)),
    figures([unit, "#Disk", "#Other nodes", "#Registries"], rows.reverse()));
}

/** @param {Overview["most_pulled"]} images */
export const mostPulledCard = images => images.length > 0 && card("Most pulled", "pulls",
  entryList(images.map(image => listEntry(image.name, imageLink(image.name), image.pulls.toLocaleString("en")))));
