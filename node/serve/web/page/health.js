// The overview's "Is it working?": problems, registries and members.
import {make, soft} from "./elements.js";
import {ago, bytes, count} from "./words.js";
import {badge} from "./signer.js";
import {card, entryList, listEntry, memberName, nameList, smallPrint, toned} from "./cards.js";

/**
 * @typedef {{state: "fail" | "warn", text: string, cause?: string, fix: string, members?: string[]}} Problem
 *
 * @typedef {object} Registry
 * @property {string} host
 * @property {"ok" | "limited" | "failing" | "idle"} state
 * @property {string} [since] when it began to fail
 * @property {string} [last_answer]
 * @property {number} [old_answers] pulls that the cache served during the outage
 * @property {{limit: number, remaining: number}} [rate_limit]
 * @property {string[]} [members] those for which it fails or is limited
 *
 * @typedef {object} Member
 * @property {string} peer
 * @property {string} [name]
 * @property {boolean} [silent]
 * @property {string} [reason] why it is silent
 * @property {string} [last_contact]
 * @property {string} [version]
 * @property {number} [peers]
 * @property {number} [bytes]
 * @property {number} [quota]
 * @property {number} [free]
 */

/** @type {Record<Registry["state"], [import("./cards.js").Tone, string]>} */
const registryStates = {
  ok: ["yes", "answering"],
  limited: ["mind", "rate limited"],
  failing: ["no", "failing"],
  idle: ["none", "not asked lately"],
};

/** @type {Record<string, string>} */
const silenceReasons = {left: "shut down", unsupported: "unsupported version", unreached: "not reached"};

/**
 * @param {import("./overview.js").Overview} overview
 * @returns {import("./cards.js").Answer}
 */
export function healthAnswer({problems, members, registries, missed, publishing, keeping}) {
  const answering = members.filter(member => !member.silent).length;
  const troubled = registries.find(({state}) => state === "failing" || state === "limited");
  const detail = troubled ? `${troubled.host} is ${registryStates[troubled.state][1]}`
    : members.length > 1 ? `${answering} of ${members.length} members answered`
    : problems.length ? "The fixes are below"
    : publishing || keeping ? "Connected to " + count(members[0].peers ?? 0, "peer") : "No problems found";
  if (problems.length) {
    const tone = problems.some(problem => problem.state === "fail") ? "no" : "mind";
    return {tone, text: count(problems.length, "problem"), detail};
  }
  if (troubled) return {tone: "mind", text: "Partly", detail};
  return missed ? {tone: "mind", text: `${missed} not checked`, detail} : {tone: "yes", text: "Yes", detail};
}

/** @param {Problem[]} problems */
export const problemsCard = problems =>
  problems.length > 0 && card("Problems", null, entryList(problems.map(problemEntry)));

/** @param {Problem} problem */
function problemEntry({state, text, cause, fix, members}) {
  return make("li", {class: "problem"},
    state === "fail" ? badge("no", "✗") : badge("mind", "!"),
    make("div", {},
      make("p", {}, make("span", {class: "unseen"}, state === "fail" ? "Failure: " : "Warning: "), make("b", {}, text)),
      smallPrint(members?.length && ["on ", nameList(members)], cause && make("bdi", {}, cause)),
      fix && make("p", {class: "small fix"}, "Fix: ", make("bdi", {}, fix))));
}

/** @param {Registry[]} registries */
export const registriesCard = registries => card("Registries", null,
  registries.length ? entryList(registries.map(registryEntry)) : soft("No registry has been asked yet."));

/** @param {Registry} registry */
function registryEntry({host, state, since, last_answer: answered, old_answers: served, rate_limit: quota, members}) {
  return listEntry(host, make("bdi", {}, host), toned(...registryStates[state]), smallPrint(
    since ? ["began ", ago(since)] : state !== "ok" && answered && ["last answer ", ago(answered)],
    members?.length && ["for ", nameList(members)],
    served && count(served, "pull") + " served from the cache",
    quota && `${quota.remaining} of ${quota.limit} pulls left`));
}

/**
 * Lists the members, missing ones first.
 * @param {Member[]} members
 * @param {boolean} wholeSite
 */
export function membersCard(members, wholeSite) {
  const sorted = [...members.filter(member => member.silent), ...members.filter(member => !member.silent)];
  return card(wholeSite ? "Members" : "Node", wholeSite && "last contact", entryList(sorted.map(member => {
    const name = make("bdi", {title: member.peer}, memberName(member) || "This node");
    const contact = wholeSite && toned("none", member.last_contact ? ago(member.last_contact) : "unknown");
    return listEntry(member.peer, name, contact, memberDetails(member));
  })));
}

/** @param {Member} member */
function memberDetails({silent, reason = "", version, bytes: used = 0, quota, free}) {
  if (silent) return smallPrint(toned("mind", "missing: ", silenceReasons[reason] ?? "no answer"));
  return [
    smallPrint(bytes(used) + (quota ? " of " + bytes(quota) : "") + " used", free && bytes(free) + " free"),
    version && smallPrint(["version ", make("bdi", {}, version)]),
  ];
}
