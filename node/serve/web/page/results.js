// Search results: local ones at once, and those of members and index nodes when the user has stopped typing.
import {action, make, soft, write} from "./elements.js";
import {get, look, query, status} from "./node.js";
import {allTagsURL} from "./tags.js";
import {count, short} from "./words.js";

/**
 * @typedef {{ref: string, author: string, other_tags?: number, via?: string[]}} Found
 * @typedef {{state: string, asked?: number, answered?: string[], more?: boolean}} RemoteSearch
 * @typedef {{total: number, results: Found[], remote?: RemoteSearch, indexing?: object, catching_up?: boolean}} SearchPage
 *
 * @typedef {object} ResultsView
 * @property {HTMLElement} rows
 * @property {HTMLElement} more holds the button for the next page, or the text for an empty list
 * @property {HTMLElement} total
 * @property {HTMLElement} coverage says who was asked, or why the search is incomplete
 * @property {(image: Found) => HTMLElement} row
 * @property {() => Promise<HTMLElement[]>} empty
 */

// A query must stay unchanged for this many milliseconds before members and index nodes see it.
const typingPause = 800;

/** Starts the pending remote search, if any, and resolves when its results are listed. */
export let skipPause = async () => {};

/**
 * Lists the results of a search, and resolves as soon as the local ones are shown.
 * @param {{q: string, group: boolean}} request the parameters of /api/v1/search
 * @param {ResultsView} view
 * @param {AbortSignal} signal
 */
export async function listResults(request, view, signal) {
  /** @type {Map<string, HTMLElement>} */
  const listed = new Map();
  let asksIndexNodes = false;

  /**
   * Adds a page of results. Rows that are already listed stay, so that they keep the focus.
   * @param {boolean} remote also asks members and index nodes
   * @param {number} offset
   * @param {HTMLElement} [previous] the last row of the page before
   */
  async function addPage(remote, offset, previous) {
    /** @type {SearchPage} */
    const page = await get("search" + query({...request, remote: remote && asksIndexNodes, site: remote, offset}), signal);
    if (!listed.size) view.rows.replaceChildren();
    for (const image of page.results) {
      const item = listed.get(image.ref) ?? view.row(image);
      if (!listed.has(image.ref)) view.rows.insertBefore(item, previous ? previous.nextSibling : view.rows.firstChild);
      listed.set(image.ref, previous = item);
    }
    view.rows.hidden = !listed.size;
    write(view.total, count(page.total, "result"));
    const caveats = [page.catching_up && catchingUpText, page.indexing && indexingText, page.remote && coverageText(page.remote)];
    write(view.coverage, caveats.filter(Boolean).join(" "));
    view.more.replaceChildren();

    const end = offset + page.results.length;
    if (request.q && page.remote?.state === "available") afterPause(() => addRemote("index nodes"));
    else if (request.q && !remote && (status ?? await look(signal)).site?.name) afterPause(() => addRemote("members"));
    else if (!listed.size) view.more.replaceChildren(...await view.empty());
    else if (offset < end && end < page.total) view.more.append(action("More", "", () => next(remote, end, previous)));
    else if (page.remote?.more) view.more.append("Index nodes have more matches. Add words to narrow the search.");
  }

  /** @type {typeof addPage} */
  const next = (...args) => addPage(...args).catch(e => {
    if (!signal.aborted) write(view.coverage, "The search is incomplete: " + e.message);
  });

  /** @param {string} whom */
  async function addRemote(whom) {
    if (signal.aborted) return;
    asksIndexNodes = whom === "index nodes";
    const waiting = view.more.appendChild(soft(`Asking ${whom} …`));
    await next(true, 0);
    waiting.remove();
  }

  await addPage(false, 0);
}

/**
 * Runs a task once: after the typing pause, or when skipPause is called.
 * @param {() => Promise<void>} task
 */
function afterPause(task) {
  /** @type {Promise<void> | undefined} */
  let started;
  skipPause = () => started = started ?? task();
  setTimeout(skipPause, typingPause);
}

const catchingUpText = "This node is still catching up with the network. Search again in a moment.";
const indexingText = "The search index is not complete yet, so results may be missing.";

/** @param {RemoteSearch} remote */
function coverageText({state, asked, answered}) {
  const who = status?.private ? "members of " + status.private.name : "strangers";
  const notice = `Searches also go to index nodes: ${who} see your words.`;
  if (answered) return `${notice} ${answered.length} of ${asked} answered: ${answered.map(short).join(", ")}.`;
  if (state === "available") return "This node keeps only part of the network. " + notice;
  const reason = {
    off: "remote search is off.",
    withheld: "private names are not sent to index nodes.",
    optional: "this node lacks the newer parts of very long logs. To ask index nodes, run dockchain search --remote.",
  }[state];
  return `The search is incomplete: ${reason ?? "no index node answered. " + notice}`;
}

/**
 * Returns a link to the other tags of a result, if it has any. An index node's count has no proof.
 * @param {Found} image
 */
export function otherTags({ref, author, other_tags: others, via}) {
  if (!others) return null;
  const href = allTagsURL({ref, author});
  return make("span", {class: "small"}, " ", make("a", {href}, via ? "and about " : "and ", count(others, "more tag")));
}
