// The overview of an author: her repositories, and who holds their releases.
import {command, make, soft} from "./elements.js";
import {status, withNetwork} from "./node.js";
import {ago, count, named, to} from "./words.js";
import {answerTile, card, entryList, listEntry, nameList, smallPrint, toned} from "./cards.js";
import {allTagsURL} from "./tags.js";

/**
 * @typedef {{releases: number, only_here: number, unlocated: number, keeper_lacks: number}} ReleaseCounts
 *
 * @typedef {ReleaseCounts & {
 *   name: string, published: string, tags: string[], only_here_tags?: string[], keeper_lacks_tags?: string[],
 * }} OwnRepository
 *
 * @typedef {object} OwnKeeper
 * @property {string} host
 * @property {boolean} connected
 * @property {number} has releases that it had when it was last asked
 * @property {string} [checked] the oldest of those answers
 * @property {string} [last_answer]
 *
 * @typedef {ReleaseCounts & {
 *   repositories: OwnRepository[], repositories_total: number, keeper?: OwnKeeper, registry?: string,
 * }} Publishing
 * @typedef {import("./cards.js").Answer} Answer
 */

/** @param {Publishing} own */
export const authorTiles = own => [
  answerTile("What have you published?", {
    tone: "none",
    text: count(own.releases, "release"),
    detail: "in " + repositoryCount(own.repositories_total),
  }),
  answerTile("Do others hold it?", copiesAnswer(own)),
  answerTile("Does your keeper have it all?", ownKeeperAnswer(own)),
];

/** @param {number} n */
const repositoryCount = n => n === 1 ? "1 repository" : `${n} repositories`;

/** @type {(own: Publishing) => Answer} */
function copiesAnswer({only_here: onlyHere, unlocated}) {
  if (onlyHere) return {tone: "mind", text: `${onlyHere} only here`, detail: "No other copy is known"};
  if (unlocated) return {tone: "mind", text: "Unknown", detail: `for ${count(unlocated, "release")} not on this disk`};
  return {tone: "yes", text: "Yes", detail: "Each had a copy at its last check"};
}

/** @type {(own: Publishing) => Answer} */
function ownKeeperAnswer({keeper, registry, releases, keeper_lacks: lacks}) {
  if (registry) return {tone: "none", text: "A registry", detail: `${registry}. A warning appears if it is behind`};
  if (!keeper) return {tone: "none", text: "No keeper", detail: "None is set on this node"};
  const detail = keeper.checked ? [`It had ${keeper.has} of ${releases}, checked `, ago(keeper.checked)]
    : "Not checked since this node started";
  if (!keeper.connected) return {tone: "mind", text: "Unknown", detail: ["No contact. ", detail]};
  if (lacks) return {tone: "mind", text: `It lacks ${lacks}`, detail};
  if (keeper.has < releases) return {tone: "none", text: `${releases - keeper.has} not checked`, detail};
  return {tone: "yes", text: "Yes", detail};
}

/** @param {Publishing} own */
export const repositoriesCard = ({repositories, repositories_total: total}) =>
  card("Your repositories", make("a", {href: "#/mine"}, "All on this disk"),
    entryList(repositories.map(repositoryEntry)),
    total > repositories.length && soft(`These are the newest of ${repositoryCount(total)}.`));

/** @param {OwnRepository} repository */
function repositoryEntry(repository) {
  const {name, releases, tags, only_here_tags: onlyHere, keeper_lacks_tags: lacks} = repository;
  /** @type {(label: string, some: string[], total: number) => HTMLElement} */
  const warning = (label, some, total) => smallPrint(toned("mind", label,
    total === 1 ? ["tag ", some] : total === releases ? `all ${total}` : ["tags ", nameList(some, total)]));
  return listEntry(name,
    make("a", {href: allTagsURL({ref: name, author: status?.author})}, named(name)),
    toned("none", count(releases, "release"), " · ", ago(repository.published)),
    smallPrint(...tags.map(tag => make("a", {href: to(`${name}:${tag}`)}, tag))),
    onlyHere && warning("only here: ", onlyHere, repository.only_here),
    lacks && warning("your keeper lacks: ", lacks, repository.keeper_lacks));
}

/** @param {Publishing} own */
export function ownKeeperCard({keeper, only_here: onlyHere, keeper_lacks: lacks}) {
  const follow = command(withNetwork(`dockchain pin --follow '${status?.author}/*'`)); // for another machine
  if (!keeper) {
    return onlyHere > 0 && card("Next step: keep a copy", null,
      soft("Releases that are only here are unavailable while this machine is off. On a server, run:"), follow);
  }
  const answer = keeper.last_answer ? ["last answer ", ago(keeper.last_answer)] : "no answer since this node started";
  return card("Your keeper", null,
    entryList([listEntry("keeper", make("bdi", {}, keeper.host),
      keeper.connected ? toned("yes", "connected") : toned("mind", "no contact"),
      smallPrint(answer))]),
    lacks > 0 && [soft("Its rules may leave releases out. To keep all of them, run there:"), follow,
      soft("An image that was removed there comes back only with dockchain fetch.")]);
}
