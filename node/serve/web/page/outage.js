// The overview's "Would we survive an outage?": recently used images that would fail, or depend on one member.
import {soft} from "./elements.js";
import {ago, count} from "./words.js";
import {card, entryList, imageLink, listEntry, smallPrint, toned} from "./cards.js";
import {imageKey} from "./keeping.js";

/**
 * @typedef {import("./keeping.js").Keepable & {last_used: string, holders: string[], fails: boolean,
 *   reason: string, fix: string, dropped?: boolean}} AtRisk
 * @typedef {ReturnType<typeof import("./keeping.js").keepControls>} Controls
 * @typedef {import("./overview.js").Overview} Overview
 */

/**
 * @param {Overview} overview
 * @returns {import("./cards.js").Answer}
 */
export function outageAnswer(overview) {
  const {at_risk: images, at_risk_total: total, recent_images: recent, more_images: more, site, missed} = overview;
  if (total) {
    const tone = images.some(image => image.fails) ? "no" : "mind";
    const detail = more ? `of the ${recent} images used last` : `of ${count(recent, "image")} used in 7 days`;
    return {tone, text: `${total} at risk`, detail};
  }
  if (missed) return {tone: "mind", text: "Not certain", detail: count(missed, "member") + " not checked"};
  if (more) return {tone: "none", text: "Probably", detail: `Only the ${recent} images used last were checked`};
  if (!recent) return {tone: "none", text: "No data", detail: "No image pulled in 7 days"};
  const where = site ? "2+ copies each" : "fully cached";
  return {tone: "yes", text: "Yes", detail: `${count(recent, "image")}, ${where}`};
}

/**
 * Returns the rows to list after an update. A row whose button was pressed keeps its place and its result.
 * @param {AtRisk[]} previous
 * @param {AtRisk[]} current
 * @param {Controls} controls
 */
export function riskRows(previous, current, controls) {
  const rows = current.filter(image => !controls.wasPressed(image));
  previous.forEach((old, i) => {
    if (!controls.wasPressed(old)) return;
    rows.splice(i, 0, current.find(image => imageKey(image) === imageKey(old)) ?? {...old, dropped: true});
  });
  return rows;
}

/**
 * @param {Overview} overview
 * @param {AtRisk[]} rows
 * @param {Controls} controls
 */
export function outageCard({at_risk: images, at_risk_total: total, more_images: more, missed, site}, rows, controls) {
  const unlisted = total - images.length;
  const isComplete = !unlisted && !more && !missed; // otherwise an image can leave the list and still be at risk
  const entries = rows.map(image => {
    const copies = image.dropped ? isComplete && "no longer at risk"
      : toned(image.fails ? "no" : "mind", image.reason);
    const needsCopies = image.holders.length === (image.fails ? 0 : 1); // the buttons make them
    const hasBypassed = image.reason.startsWith("it bypassed");
    const fix = !image.dropped && (hasBypassed || !needsCopies) && "fix: " + image.fix;
    const title = [imageLink(image.name), smallPrint(copies, fix, image.platform, ["used ", ago(image.last_used)])];
    return listEntry(imageKey(image), title, controls.buttons(image), controls.result(image));
  });
  return card("At risk in an outage", site ? "would fail, or depend on one member" : "would fail on this node",
    entries.length ? entryList(entries) : soft("No recently used image is known to be at risk."),
    unlisted > 0 && soft(`Not listed: ${count(unlisted, "more image")}.`));
}
