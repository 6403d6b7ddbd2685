// Buttons that pin and preheat images, and their results.
import {make, trouble} from "./elements.js";
import {ask, query, status} from "./node.js";
import {count} from "./words.js";
import {errorText, memberName, nameList, toned} from "./cards.js";

/**
 * @typedef {{name: string, digest: string, platform?: string, pinned?: boolean}} Keepable
 * @typedef {{peer: string, name?: string, state: string, why?: string}} Preheated
 * @typedef {{tone: import("./cards.js").Tone, text: string, failures?: Preheated[], busy?: boolean}} Outcome
 * @typedef {{verb: string, hint: string, waiting: string, send: (image: Keepable) => Promise<Outcome>}} Operation
 */

/** @param {Keepable} image */
export const imageKey = image => `${image.name} ${image.digest}`;

/** @type {Record<string, Operation>} */
const operations = {
  pin: {
    verb: "Pin",
    hint: "Fetch the image to this node, and never remove it to free up space",
    waiting: "Pinning …",
    send: ({name, platform}) => ask("POST", "pins", {target: name, platform})
      .then(() => ({tone: "yes", text: "Pinned on this node."})),
  },
  unpin: {
    verb: "Unpin",
    hint: "Let this node remove the image when it needs space",
    waiting: "Unpinning …",
    send: ({digest}) => ask("DELETE", "pins" + query({target: digest})).then(() => ({tone: "none", text: "Unpinned."})),
  },
  preheat: {
    verb: "Preheat",
    hint: "Ask all members of the site to fetch the image",
    waiting: "Preheating on all members. Keep this tab open …",
    send: ({name, platform}) => ask("POST", "preheat", {images: [name], platform, site: true}).then(preheatOutcome),
  },
};

/**
 * @param {{members: Preheated[]}} response
 * @returns {Outcome}
 */
function preheatOutcome({members}) {
  const failures = members.filter(member => member.state !== "done"), done = members.length - failures.length;
  const tone = !failures.length ? "yes" : done ? "mind" : "no";
  return {tone, text: `Preheated on ${done} of ${count(members.length, "member")}.`, failures};
}

/** @param {Outcome} outcome */
function outcomeText({tone, text, failures = []}) {
  const reasons = [...new Set(failures.map(member => member.why))].map(why => [
    make("br"), "Failed on ", nameList(failures.filter(member => member.why === why).map(memberName)),
    ": ", make("bdi", {}, why),
  ]);
  return toned(tone, make("bdi", {}, text), reasons);
}

// An operation holds a connection until it ends. Browsers open six to a host, and the page needs the others.
const maxOperations = 3;
/** @type {Set<Promise<Outcome>>} */
const runningOperations = new Set();

/** @type {(operation: Operation, image: Keepable) => Promise<Outcome>} */
async function perform(operation, image) {
  while (runningOperations.size >= maxOperations) await Promise.race(runningOperations);
  /** @type {Promise<Outcome>} */
  const outcome = operation.send(image)
    .catch(error => ({tone: "no", text: `Cannot ${operation.verb.toLowerCase()}: ${errorText(error)}`}));
  runningOperations.add(outcome);
  await outcome;
  runningOperations.delete(outcome);
  return outcome;
}

/**
 * Returns the functions that draw buttons and results for one view.
 * @param {() => void} repaint draws the view again
 * @param {() => void} reload asks the node for the view's data again
 * @param {AbortSignal} signal once it aborts, failures appear at the top of the page
 */
export function keepControls(repaint, reload, signal) {
  /** @type {Map<string, Outcome>} */
  const outcomes = new Map();

  /** @type {(operation: Operation, image: Keepable) => Promise<void>} */
  async function press(operation, image) {
    if (outcomes.get(imageKey(image))?.busy) return;
    outcomes.set(imageKey(image), {tone: "none", text: operation.waiting, busy: true});
    repaint();
    const outcome = await perform(operation, image);
    if (signal.aborted) {
      if (outcome.tone === "no" || outcome.tone === "mind") trouble(image.name, ": ", outcomeText(outcome));
      return;
    }
    outcomes.set(imageKey(image), outcome);
    repaint();
    reload();
  }

  // A button keeps its first listener through redraws, so the listener reads what can change from the button.
  /** @type {(value: string, image: Keepable) => HTMLElement} */
  const button = (value, image) => make("button", {
    type: "button",
    value,
    "data-platform": image.platform,
    title: operations[value].hint,
    "aria-label": `${operations[value].verb} ${image.name}`,
    "aria-disabled": String(!!outcomes.get(imageKey(image))?.busy),
    click: (/** @type {{currentTarget: HTMLButtonElement}} */ {currentTarget: pressed}) =>
      press(operations[pressed.value], {...image, platform: pressed.dataset.platform}),
  }, operations[value].verb);

  return {
    /** @param {Keepable} image */
    wasPressed: image => outcomes.has(imageKey(image)),
    /** @param {Keepable} image */
    buttons: image => make("div", {class: "buttons"},
      button(image.pinned ? "unpin" : "pin", image),
      !!status?.site?.name && button("preheat", image)),
    /** @param {Keepable} image */
    result(image) {
      const outcome = outcomes.get(imageKey(image));
      return make("p", {class: "small outcome", role: "status"}, outcome && outcomeText(outcome));
    },
  };
}
