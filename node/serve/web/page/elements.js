// Elements. Whatever others wrote becomes text, never markup.
import {withBreaks} from "./wrapping.js";

export const at = id => document.getElementById(id);
/**
 * Replaces the characters that could reverse a text, or the words after it.
 * @param {string} text
 */
export const withoutOverrides = text => text.replace(/[\u202a-\u202e\u2066-\u2069]/g, "\ufffd");
const harmless = c => typeof c === "string" ? withoutOverrides(c) : c;
export const shown = inside => inside.flat(Infinity).filter(c => c != null && c !== false).map(harmless);

const mayHoldNames = new Set(["a", "b", "bdi", "code", "h1", "h2", "p"]);

// An attribute that is a function listens; null and false leave one out.
function dress(e, attributes, inside) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === "function") e.addEventListener(name, value);
    else if (value != null && value !== false) e.setAttribute(name, value === true ? "" : harmless(value));
  }
  e.append(...mayHoldNames.has(e.localName) ? shown(inside).flatMap(withBreaks) : shown(inside));
  return e;
}
export const make = (tag, attributes, ...inside) => dress(document.createElement(tag), attributes, inside);
export const draw = (tag, attributes, ...inside) => dress(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, inside);

export const sheet = (...inside) => make("section", {class: "sheet"}, ...inside);
export const soft = (...inside) => make("p", {class: "soft"}, ...inside);
export const heading = (text, ...beside) => make("div", {class: "line"}, make("h2", {}, text), ...beside);
// theirs is a text of a stranger, in the direction of its own script.
export const theirs = (tag, text, attributes) => make(tag, {dir: "auto", ...attributes}, text);
/**
 * Returns free text that somebody else wrote, in a style that the page's own words never have.
 * @param {string} tag
 * @param {string} text
 * @param {string} [classes]
 */
export const quoted = (tag, text, classes = "") => theirs(tag, text, {class: `quoted ${classes}`.trim()});

// write changes a text only if it is another one, so that readers and screen readers are left alone.
export function write(e, text) {
  if (e.textContent !== harmless(text)) e.textContent = harmless(text);
}

export function trouble(...inside) {
  at("trouble").replaceChildren(...shown(inside));
  at("trouble").hidden = !at("trouble").textContent;
}

// label gives a button its text, and a name of its own: "Pin", "Pin bob/redis:7.4".
export function label(b, text, of) {
  write(b, text);
  b.setAttribute("aria-label", of ? text + " " + of : text);
}

// action is a button that does something on the node. It stays, and so does the focus on it.
export function action(text, of, what, attributes) {
  const b = make("button", {type: "button", ...attributes, click: async () => {
    if (b.ariaDisabled === "true") return;
    b.ariaDisabled = "true";
    try {
      await what(b);
      trouble();
    } catch (e) {
      if (!e.told) trouble(e.message);
    }
    b.ariaDisabled = "false";
  }});
  label(b, text, of);
  return b;
}

// put copies a text. Browsers give the clipboard only to pages with TLS or on this machine; the others copy a selection.
async function put(text) {
  try {
    return await navigator.clipboard.writeText(text);
  } catch {
    const focus = document.activeElement, field = make("textarea", {class: "unseen"}, text);
    document.body.append(field);
    field.select();
    document.execCommand("copy");
    field.remove();
    focus?.focus();
  }
}

// copier is a button that copies what a function gives.
export function copier(text, of, what, attributes) {
  const b = make("button", {type: "button", ...attributes, click: async () => {
    await put(what());
    const inside = [...b.childNodes];
    if (b.dataset.copied) return;
    b.dataset.copied = "yes";
    b.replaceChildren("Copied");
    setTimeout(() => {
      b.replaceChildren(...inside);
      delete b.dataset.copied;
    }, 1500);
  }}, text);
  b.setAttribute("aria-label", b.textContent + " " + of);
  return b;
}

// command is one to copy.
export const command = text => make("div", {class: "get"}, make("code", {}, text), copier("Copy", text, () => text));

// choose is a list of choices: texts, or pairs of value and text.
export const choose = (name, choices, now, changed) => make("select", {"aria-label": name, change: e => changed(e.target.value)},
  choices.map(c => [c].flat()).map(([value, text]) => make("option", {value, selected: value === now}, text ?? value)));

// chips are buttons of which one is pressed.
export function chips(name, choices, now, changed) {
  const all = choices.map(([value, text]) => make("button", {type: "button", "aria-pressed": String(value === now), click: e => {
    all.forEach(b => b.setAttribute("aria-pressed", String(b === e.currentTarget)));
    changed(value);
  }}, text));
  return make("div", {role: "group", "aria-label": name, class: "chips"}, all);
}

// table has a header; columns whose name begins with # are figures, and "wide" ones go on a phone.
// Columns whose name ends with ^ hold names, which get a line of their own there.
export function table(header, rows) {
  const cell = (tag, i, inside) => make(tag, {class: [header[i][0] === "#" && "n", /[*]$/.test(header[i]) && "wide", header[i].endsWith("^") && "own-line"].filter(Boolean).join(" ") || null}, inside);
  return make("table", {}, make("thead", {}, make("tr", {}, header.map((h, i) => cell("th", i, h.replace(/[#*^]/g, ""))))),
    make("tbody", {}, rows.map(row => make("tr", {}, row.map((inside, i) => cell("td", i, inside))))));
}

export const facts = pairs => make("dl", {}, pairs.filter(([, v]) => v && v.length !== 0).map(([k, v]) => [make("dt", {}, k), make("dd", {}, v)]));
