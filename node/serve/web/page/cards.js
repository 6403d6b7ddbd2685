// The building blocks of the overview: answers, and cards with lists.
import {heading, make} from "./elements.js";
import {named, short, to} from "./words.js";

/**
 * @typedef {"yes" | "mind" | "no" | "none"} Tone good, warning, bad or neutral
 * @typedef {{tone: Tone, text: string, detail: unknown}} Answer
 */

const visibleEntries = 5;

/**
 * @param {string} title
 * @param {Answer} answer
 */
export const answerTile = (title, {tone, text, detail}) => make("section", {class: "sheet"},
  make("h2", {}, title), make("p", {class: `big ${tone}-word`}, text), make("p", {class: "small soft"}, detail));

/**
 * @param {string} title
 * @param {unknown} aside stands at the end of the heading
 * @param {unknown[]} content
 */
export const card = (title, aside, ...content) =>
  make("section", {class: "sheet", "aria-label": title, "data-key": title},
    heading(title, make("div", {class: "end small soft"}, aside)), content);

/**
 * Returns a list that shows its first entries, and the others on request.
 * @param {HTMLElement[]} entries
 */
export function entryList(entries) {
  const rest = entries.slice(visibleEntries);
  return [
    make("ul", {class: "entries"}, entries.slice(0, visibleEntries)),
    rest.length > 0 && make("details", {},
      make("summary", {class: "small soft"}, `${rest.length} more`), make("ul", {class: "entries"}, rest)),
  ];
}

/**
 * @param {string} id identifies the entry across updates
 * @param {unknown} title
 * @param {unknown} aside stands at the end of the title's line
 * @param {unknown[]} below
 */
export const listEntry = (id, title, aside, ...below) => make("li", {"data-key": id},
  make("div", {class: "line"}, make("div", {class: "name"}, title), make("div", {class: "small"}, aside)), below);

/**
 * Returns a line of small print, without the empty items. A hidden item gets its separator when it appears.
 * @param {unknown[]} items
 */
export const smallPrint = (...items) => make("p", {class: "meta small soft"},
  items.filter(Boolean).map(item => item instanceof HTMLElement && item.hidden ? item : make("span", {}, item)));

/** @type {(tone: Tone, ...text: unknown[]) => HTMLElement} */
export const toned = (tone, ...text) => make("span", {class: tone === "none" ? "soft" : tone + "-word"}, text);

/** @param {string} ref */
export const imageLink = ref => make("a", {href: to(ref)}, named(ref));

/** @param {{peer: string, name?: string}} member */
export const memberName = member => member.name || short(member.peer);

/**
 * Lists the first names, and counts the others.
 * @param {string[]} names
 * @param {number} total the number of all names, if the node has sent only the first
 */
export const nameList = (names, total = names.length) => [
  names.slice(0, visibleEntries).map((name, i) => [i > 0 && ", ", make("bdi", {}, name)]),
  total > visibleEntries && ` and ${total - visibleEntries} more`,
];

/** @param {unknown} error */
export const errorText = error => error instanceof Error ? error.message : String(error);
