// The overview of a keeper: whom it keeps, what is missing, and whom it has refused.
import {make, soft} from "./elements.js";
import {ago, bytes, count, displayName} from "./words.js";
import {answerTile, card, entryList, listEntry, nameList, smallPrint, toned} from "./cards.js";

/**
 * @typedef {object} KeptAuthor
 * @property {string} author
 * @property {string} name
 * @property {number} images
 * @property {number} bytes
 * @property {number} missing
 * @property {string[]} [missing_names]
 * @property {boolean} [missing_log]
 *
 * @typedef {{name?: string, proved: boolean, reason: string, count: number, last: string}} RefusedSigner
 *
 * @typedef {object} Keeping
 * @property {KeptAuthor[]} authors
 * @property {number} authors_total
 * @property {number} images
 * @property {number} missing
 * @property {number} missing_logs
 * @property {number} bytes
 * @property {RefusedSigner[]} [refusals] those of proved signers first, then the newest
 *
 * @typedef {import("./cards.js").Answer} Answer
 */

/** @param {Keeping} kept */
export const keeperTiles = kept => [
  answerTile("Whom does it keep?", {
    tone: "none",
    text: count(kept.authors_total, "author"),
    detail: `${count(kept.images - kept.missing, "image")}, ${bytes(kept.bytes)}`,
  }),
  answerTile("Is anything missing?", missingAnswer(kept)),
  answerTile("Was anyone refused?", refusalsAnswer(kept)),
];

/** @type {(kept: Keeping) => Answer} */
function missingAnswer({images, missing, missing_logs: logs}) {
  if (missing) return {tone: "no", text: count(missing, "image"), detail: `of ${images} that its rules want`};
  if (logs) return {tone: "mind", text: "Unknown", detail: `Nothing has arrived from ${count(logs, "author")}`};
  return {tone: "yes", text: "No", detail: "It has each known image that its rules want"};
}

/** @type {(kept: Keeping) => Answer} */
function refusalsAnswer({refusals = []}) {
  if (!refusals.length) return {tone: "yes", text: "No", detail: "In the last 7 days, since the node started"};
  const proved = refusals.filter(refusal => refusal.proved).reduce((sum, refusal) => sum + refusal.count, 0);
  const detail = ["Last refusal: ", ago(refusals[0].last)];
  return proved ? {tone: "mind", text: count(proved, "request"), detail} : {tone: "none", text: "Strangers", detail};
}

/** @param {Keeping} kept */
export const keptAuthorsCard = ({authors, authors_total: total}) => card("Kept authors", null,
  entryList(authors.map(keptAuthorEntry)),
  total > authors.length && soft(`dockchain pin ls lists the rules for all ${total} authors.`));

/** @param {KeptAuthor} kept */
function keptAuthorEntry({author, name, images, bytes: size, missing, missing_names: names, missing_log: noLog}) {
  const href = "#/search/" + encodeURIComponent("author:" + author);
  return listEntry(author, make("a", {href, title: author}, make("bdi", {}, displayName(name))), bytes(size),
    smallPrint(noLog ? toned("mind", "the author's log has not arrived") : count(images - missing, "image"),
      names && toned("no", "missing: ", nameList(names, missing))));
}

/** @param {Keeping} kept */
export const refusalsCard = ({refusals}) =>
  refusals && card("Recent refusals", null, entryList(refusals.map(refusalEntry)));

/** @param {RefusedSigner} refusal */
function refusalEntry({name, proved, reason, count: times, last}) {
  const who = name && make("bdi", {title: name}, displayName(name));
  return listEntry(`${proved} ${name} ${reason}`, proved ? who : ["A stranger", who && [", as ", who]],
    toned("none", ago(last)), smallPrint(make("bdi", {}, reason), times > 1 && `${times} times`));
}
