// Views that update themselves, without disturbing the focus, a selection or an open <details>.
import {make} from "./elements.js";
import {lost} from "./node.js";

/**
 * Runs a task now and after each pause, until the signal aborts. Runs never overlap. None starts in a hidden tab, or
 * while the node is down. Returns a function that asks for another run as soon as possible.
 * @param {() => Promise<void>} task
 * @param {() => number} pause in milliseconds
 * @param {AbortSignal} signal
 */
export function poll(task, pause, signal) {
  let timer = 0, running = false, wanted = false;
  function run() {
    clearTimeout(timer);
    wanted = running;
    if (running || signal.aborted || document.hidden) return;
    running = true;
    (lost ? Promise.resolve() : task()).finally(() => {
      running = false;
      timer = setTimeout(run, wanted ? 0 : pause());
    });
  }
  document.addEventListener("visibilitychange", run, {signal});
  run();
  return run;
}

/**
 * Gives an element new content, and keeps the nodes that match. A kept element also keeps its event listeners, so
 * elements whose listeners differ need different data-key attributes, on themselves or on an ancestor.
 * @param {HTMLElement} box gets the focus if the focused element disappears
 * @param {unknown[]} content as for make
 */
export function redraw(box, ...content) {
  const focused = document.activeElement, hadFocus = box.contains(focused);
  patchChildren(box, make("div", {}, content));
  if (hadFocus && focused instanceof HTMLElement && focused !== document.activeElement) {
    box.tabIndex = -1;
    (focused.isConnected ? focused : box).focus({preventScroll: true});
  }
}

/** @param {Node} node */
const nodeKey = node => node.nodeName + (node instanceof Element ? node.getAttribute("data-key") ?? "" : "");

/**
 * @param {Element} current
 * @param {Element} wanted
 */
function patchChildren(current, wanted) {
  const unused = [...current.childNodes];
  const children = [...wanted.childNodes].map(node => {
    const index = unused.findIndex(old => nodeKey(old) === nodeKey(node));
    return index < 0 ? node : patchNode(unused.splice(index, 1)[0], node);
  });
  unused.forEach(node => node.remove());
  children.forEach((node, i) => {
    if (current.childNodes[i] !== node) current.insertBefore(node, current.childNodes[i] ?? null);
  });
}

/**
 * @param {ChildNode} current
 * @param {ChildNode} wanted
 */
function patchNode(current, wanted) {
  if (!(current instanceof Element && wanted instanceof Element)) {
    if (current.nodeValue !== wanted.nodeValue) current.nodeValue = wanted.nodeValue;
    return current;
  }
  if (current.matches("svg[role=img], [data-copied]")) return current; // plots and copy buttons draw themselves
  for (const name of current.getAttributeNames()) {
    if (name !== "open" && !wanted.hasAttribute(name)) current.removeAttribute(name);
  }
  for (const {name, value} of wanted.attributes) {
    if (current.getAttribute(name) !== value) current.setAttribute(name, value);
  }
  patchChildren(current, wanted);
  return current;
}
