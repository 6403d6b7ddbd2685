// The overview's "What is happening now?": running pulls.
import {make, soft} from "./elements.js";
import {bytes, count, duration} from "./words.js";
import {card, entryList, imageLink, listEntry, smallPrint} from "./cards.js";
import {sourceLegend, sourceTotals} from "./traffic.js";

/**
 * @typedef {object} PullProgress
 * @property {string} id
 * @property {string} name
 * @property {string} [member]
 * @property {number} seconds
 * @property {number} [bytes_done]
 * @property {number} [bytes_total] of the layers that the client has requested so far
 * @property {number} [bytes_per_second]
 *
 * @typedef {PullProgress & import("./traffic.js").Sources} RunningPull
 * @typedef {{pulls: RunningPull[], silent?: object[], error?: string}} Running
 */

export const maxRunningPulls = 200;

/**
 * @param {Running} [running]
 * @returns {import("./cards.js").Answer}
 */
export function progressAnswer(running) {
  if (!running) return {tone: "none", text: "…", detail: "Asking for running pulls"};
  if (running.error) return {tone: "mind", text: "Unknown", detail: running.error};
  const number = running.pulls.length;
  const unknown = running.silent?.length ? `; ${count(running.silent.length, "member")} did not answer` : "";
  if (!number) return {tone: "none", text: "Idle", detail: "No running pulls" + unknown};
  const rate = running.pulls.reduce((sum, record) => sum + (record.bytes_per_second ?? 0), 0);
  const text = number < maxRunningPulls ? count(number, "pull") : `${number}+ pulls`;
  return {tone: "none", text, detail: `at ${bytes(rate)}/s${unknown}`};
}

/**
 * @param {Running | undefined} running
 * @param {boolean} inSite
 */
export const progressCard = (running, inSite) => card("Running pulls", make("a", {href: "#/activity"}, "Earlier pulls"),
  running?.pulls.length ? entryList(running.pulls.map(record => pullEntry(record, inSite)))
    : soft(running && !running.error ? "None right now." : "Not known yet."));

/**
 * @param {RunningPull} record
 * @param {boolean} inSite
 */
function pullEntry(record, inSite) {
  const {id, name, member, bytes_done: done = 0, bytes_total: total, bytes_per_second: rate = 0} = record;
  const title = [imageLink(name), member && make("span", {class: "small soft"}, " on ", make("bdi", {}, member))];
  const amount = smallPrint(
    total && `${bytes(done)} of ${bytes(total)}`, total && bytes(rate) + "/s", duration(record.seconds));
  return listEntry(`${member} ${id}`, title, amount,
    make("progress", {"aria-label": "Pulling " + name, max: total, value: total ? done : null}),
    make("p", {class: "small soft line"}, sourceLegend(sourceTotals([record], inSite).filter(source => source.size))));
}
