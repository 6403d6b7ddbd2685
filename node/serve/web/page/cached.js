// Cached images of other registries: their rows in lists, and their own view.
import {command, copier, facts, heading, make, quoted, sheet, shown, soft, theirs} from "./elements.js";
import {get, pullCached, query, status} from "./node.js";
import {ago, bytes, count, named, to} from "./words.js";
import {badge, signer} from "./signer.js";
import {layersOf, startOf} from "./contents.js";
import {otherTags} from "./results.js";
import {tagLinks} from "./tags.js";
import {removal} from "./remove.js";
import {redraw} from "./live.js";
import {card, entryList, errorText, listEntry, memberName, smallPrint, toned} from "./cards.js";
import {holderNote} from "./holders.js";
import {keepControls} from "./keeping.js";

/**
 * @typedef {object} CacheState
 * @property {string} repository
 * @property {string[]} [tags]
 * @property {string} [last_pull]
 * @property {boolean} [private]
 * @property {boolean} [intranet]
 * @property {boolean} [blocked]
 * @property {boolean} [only_members] other members have it, and this node does not
 * @property {string} [unmet_rules] how the stored signatures fall short of the user's rules
 * @property {boolean} [complete] at least one platform is complete on this node
 * @property {string[]} [platforms] those that are complete on this node
 * @property {boolean} [pinned]
 * @property {number} [signatures] stored ones, verified or not
 * @property {{peer: string, name?: string, self?: boolean, platforms?: string[]}[]} [members]
 * @property {number} [members_unknown]
 *
 * @typedef {object} CachedImage
 * @property {string} ref
 * @property {string} author always empty
 * @property {string} digest
 * @property {number} size
 * @property {string} [description]
 * @property {string[]} [platforms]
 * @property {string[]} [local_platforms]
 * @property {string[]} [signed_by]
 * @property {CacheState} cached
 */

/** @param {string[]} [list] */
const platformNames = (list = []) => list.map(platform => platform.replace("linux/", "")).join(", ");

/** @param {CacheState} cached */
const accessText = cached => cached.private ? "private" : cached.intranet ? "intranet" : "public";

/** @param {CachedImage} image */
function storedText({cached, local_platforms: stored}) {
  if (cached.only_members) return "on other members";
  if (!cached.complete) return toned("mind", "partly on this node");
  return `${platformNames(stored)} on this node`.trim();
}

/** @param {CachedImage} image */
function signatureText(image) {
  if (image.signed_by?.length) return toned("yes", signer(image)[2]);
  return image.cached.signatures ? `${image.cached.signatures} stored, none by a signer you trust` : "none stored";
}

/** @param {CachedImage} image */
export function cachedRow(image) {
  const {ref, cached} = image, signed = !!image.signed_by?.length;
  return make("li", {},
    cached.blocked ? badge("no", "✗") : signed ? badge("yes", "✓") : badge("none", "↓"),
    make("p", {class: "name"}, make("a", {href: to(ref), class: "open"}, named(ref)), otherTags(image)),
    copier(["Copy", make("span", {class: "wide"}, " pull")], ref, () => pullCached(ref)),
    !!image.description && quoted("p", image.description, "says"),
    smallPrint("cached", cached.blocked && toned("no", "blocked"), signed && signatureText(image), accessText(cached),
      bytes(image.size), storedText(image), cached.last_pull && ["pulled ", ago(cached.last_pull)], holderNote(image)));
}

/**
 * Returns the small print of a cached image in the list of stored images.
 * @param {{digest: string, cached: CacheState}} image
 */
export const cachedSummary = image =>
  smallPrint(accessText(image.cached), platformNames(image.cached.platforms), holderNote(image));

/**
 * Returns what the cache knows about an image, and the members that have it.
 * @param {CachedImage} image
 */
export function cacheCards(image) {
  const {tags = [], last_pull: pulled, members: copies = [], members_unknown: unknown = 0} = image.cached;
  const entries = copies.map(member => listEntry(member.peer,
    [make("bdi", {}, memberName(member)), member.self && toned("none", " (this node)")],
    toned("none", platformNames(member.platforms))));
  return [
    card("In the cache", null, facts([
      ["Tags", make("bdi", {}, tags.join(", ") || "none")],
      ["Platforms", platformNames(image.platforms)],
      ["Stored", [bytes(image.size), ", ", storedText(image)]],
      ["Last pull", pulled && ago(pulled)],
      ["Access", accessText(image.cached)],
      ["Signatures", signatureText(image)],
      ["Digest", make("code", {}, image.digest)],
    ])),
    !!status?.site?.name && card("Members that have it", null,
      entries.length ? entryList(entries) : soft("No complete copy is known."),
      unknown > 0 && soft(`${count(unknown, "member")} did not answer.`)),
  ];
}

/** @param {CacheState} cached */
const rulesWarning = ({unmet_rules: unmet}) => !!unmet && make("div", {class: "verdict mind"}, badge("mind", "?"),
  make("p", {}, make("b", {}, "Signatures are missing. "), theirs("span", unmet),
    " A pull looks for more, and fails without them."));

/**
 * Draws a cached image below its title.
 * @param {HTMLElement} box
 * @param {CachedImage} image
 * @param {AbortSignal} signal
 */
export async function cachedView(box, image, signal) {
  const {ref, digest} = image, exact = `${image.cached.repository}@${digest}`;
  const buttons = make("div"), result = make("div"), details = make("div"), contents = make("div");
  const controls = keepControls(repaint, reload, signal);
  const remove = removal(image, ref, digest, () => image.cached.pinned, () => location.replace("#/images"));

  function repaint() {
    remove.hidden = !!image.cached.only_members;
    const keepable = {name: ref, digest, pinned: image.cached.pinned};
    redraw(buttons, controls.buttons(keepable));
    redraw(result, controls.result(keepable));
    redraw(details, cacheCards(image));
  }
  async function loadContents() {
    if (image.cached.only_members) {
      contents.replaceChildren(sheet(heading("Layers"), soft("This image is not cached on this node. Pull or pin it to see its layers.")));
      return;
    }
    contents.replaceChildren(...await get("contents" + query({ref: exact}), signal).then(
      found => [layersOf(found, exact, signal), startOf(found)],
      error => [sheet(heading("Layers"), soft(errorText(error)))]));
  }
  async function reload() {
    const fresh = await get("show" + query({ref: exact}), signal).catch(() => null);
    if (fresh?.cached) image = fresh;
    repaint();
    await loadContents();
  }

  const toolbar = command(pullCached(ref));
  toolbar.append(buttons, remove);
  repaint();
  box.append(...shown([
    !!image.description && quoted("p", image.description),
    await tagLinks(image, signal),
    rulesWarning(image.cached),
    image.cached.blocked ? make("p", {class: "verdict no"}, "This node refuses the image, because it is blocked.")
      : sheet(toolbar, result),
    make("div", {class: "two"}, contents, details),
  ]));
  await loadContents();
}

/**
 * Returns the view of an image that this node has not cached, and that no member lists.
 * @param {string} ref
 */
export const uncachedSheet = ref =>
  sheet(make("p", {}, "This image is not cached on this node. To cache it:"), command(pullCached(ref)));
