// The overview of this node or its site: answers for each use of the node, and the details below them.
import {command, make, shown, soft} from "./elements.js";
import {get, inThis, look, pullCached, query, withHome} from "./node.js";
import {count} from "./words.js";
import {everywhere, extent} from "./site.js";
import {unread} from "./talk.js";
import {poll, redraw} from "./live.js";
import {answerTile, card, errorText, memberName, nameList} from "./cards.js";
import {healthAnswer, membersCard, problemsCard, registriesCard} from "./health.js";
import {mostPulledCard, savingsAnswer, sourceTotals, trafficCard} from "./traffic.js";
import {maxRunningPulls, progressAnswer, progressCard} from "./progress.js";
import {outageAnswer, outageCard, riskRows} from "./outage.js";
import {keepControls} from "./keeping.js";
import {authorTiles, ownKeeperCard, repositoriesCard} from "./author.js";
import {keeperTiles, keptAuthorsCard, refusalsCard} from "./keeper.js";

/**
 * @typedef {object} Overview the response of /api/v1/overview
 * @property {string} [site]
 * @property {import("./health.js").Problem[]} problems
 * @property {import("./health.js").Registry[]} registries
 * @property {import("./health.js").Member[]} members
 * @property {number} missed members whose figures are not included
 * @property {import("./traffic.js").Interval[]} hours
 * @property {import("./traffic.js").Interval[]} days
 * @property {{name: string, pulls: number}[]} most_pulled
 * @property {import("./outage.js").AtRisk[]} at_risk
 * @property {number} at_risk_total
 * @property {number} recent_images
 * @property {boolean} [more_images] there are more recent images than were checked
 * @property {import("./author.js").Publishing} [publishing]
 * @property {import("./keeper.js").Keeping} [keeping]
 */

// Pauses between updates, in milliseconds. An update of a site asks each member, so large sites update less often.
const overviewPause = 10000, pullsPause = 2000, pausePerMember = 30;

/** @type {import("./traffic.js").Period} */
let chosenPeriod = "hours";

/**
 * @param {HTMLElement} box
 * @param {string} _
 * @param {AbortSignal} signal
 */
export async function overviewView(box, _, signal) {
  const [{talk}, notices] = await Promise.all([look(signal), newsLink(signal)]);
  if (signal.aborted) return;
  const body = make("div", {class: "overview"});
  let scope = new AbortController();
  function restart() {
    scope.abort();
    scope = new AbortController();
    body.replaceChildren(soft(everywhere ? "Asking the members …" : "Loading …"));
    followOverview(body, !!everywhere, scope.signal);
  }
  signal.addEventListener("abort", () => scope.abort());
  const links = (notices || talk) && make("p", {class: "line small home"}, notices, unread(talk));
  box.append(...shown([make("h1", {class: "unseen"}, "Overview"), links, extent(restart), body]));
  restart();
}

/**
 * Returns a link to the unread news about this node's images, or false if there are none.
 * @param {AbortSignal} signal
 */
async function newsLink(signal) {
  /** @type {{news: {kind: string, read?: boolean}[]}} */
  const {news} = await get("news", signal).catch(() => ({news: []}));
  const fresh = news.filter(item => !item.read), revoked = fresh.filter(item => item.kind === "revoked").length;
  return fresh.length > 0 && make("a", {href: "#/images", class: revoked > 0 && "no-word"},
    count(fresh.length, "notice"), " about your images", revoked > 0 && `, ${revoked} revoked`);
}

/**
 * Draws the overview, and keeps it up to date until the signal aborts.
 * @param {HTMLElement} box
 * @param {boolean} site true for the whole site
 * @param {AbortSignal} signal
 */
function followOverview(box, site, signal) {
  /** @type {Overview | undefined} */
  let overview;
  /** @type {import("./progress.js").Running | undefined} */
  let current;
  /** @type {import("./outage.js").AtRisk[]} */
  let atRisk = [];
  let failure = "";
  const controls = keepControls(repaint, () => reload(), signal);
  const extraPause = () => pausePerMember * (overview?.members.length ?? 0);

  const reload = poll(async () => {
    try {
      overview = /** @type {Overview} */ (await get("overview" + query({site}), signal));
      atRisk = riskRows(atRisk, overview.at_risk, controls);
      failure = "";
    } catch (error) {
      failure = errorText(error);
    }
    repaint();
  }, () => overviewPause + extraPause(), signal);

  poll(async () => {
    current = await get("pulls" + query({running: true, limit: maxRunningPulls, site}), signal)
      .catch(error => ({pulls: [], error: errorText(error)}));
    repaint();
  }, () => pullsPause + extraPause(), signal);

  /** @param {import("./traffic.js").Period} period */
  function setPeriod(period) {
    chosenPeriod = period;
    repaint();
  }

  function repaint() {
    if (signal.aborted || !overview && !failure) return;
    const warning = !!failure &&
      make("p", {class: "verdict no", role: "alert"}, "Cannot update the overview: ", failure);
    if (!overview) return redraw(box, warning);
    const {publishing, keeping, problems, registries} = overview;
    const isIdle = isUnused(overview) && !current?.pulls.length && !atRisk.length;
    const showsCache = !isIdle || !publishing && !keeping;
    const tiles = [
      answerTile("Is it working?", healthAnswer(overview)),
      publishing && authorTiles(publishing),
      keeping && keeperTiles(keeping),
      showsCache && cacheTiles(overview, current),
    ];
    const mainCards = [
      publishing && repositoriesCard(publishing),
      keeping && keptAuthorsCard(keeping),
      showsCache && (isIdle ? nextStepCard() : [
        trafficCard(overview, chosenPeriod, setPeriod),
        progressCard(current, !!overview.site),
        outageCard(overview, atRisk, controls),
      ]),
    ];
    const sideCards = [
      publishing && ownKeeperCard(publishing),
      keeping && refusalsCard(keeping),
      membersCard(overview.members, site),
      (showsCache || registries.length > 0) && registriesCard(registries),
      mostPulledCard(overview.most_pulled),
    ];
    redraw(box, warning, make("div", {class: "answers"}, tiles), missedNotice(overview), problemsCard(problems),
      make("div", {class: "two"}, make("div", {}, mainCards), make("div", {}, sideCards)));
  }
}

/** @type {(overview: Overview, current?: import("./progress.js").Running) => HTMLElement[]} */
const cacheTiles = (overview, current) => [
  answerTile("What does it save?", savingsAnswer(overview, chosenPeriod)),
  answerTile("What is happening now?", progressAnswer(current)),
  answerTile("Would we survive an outage?", outageAnswer(overview)),
];

/** @param {Overview} overview */
function missedNotice({missed, members}) {
  const names = members.filter(member => member.silent).map(memberName);
  return missed > 0 && make("p", {class: "verdict mind small"}, make("span", {},
    `This overview lacks the data of ${count(missed, "member")}.`,
    names.length > 0 && [" No answer from ", nameList(names), "."]));
}

/** @param {Overview} overview */
const isUnused = overview => !overview.recent_images && sourceTotals(overview.days, false).every(({size}) => !size);

const nextStepCard = () => card("Next step: pull an image", null,
  soft("No pulls in the last 30 days. To cache an image, pull it through this node:"),
  command(pullCached("docker.io/library/alpine:latest")),
  soft("To send Docker's ordinary pulls through the node:"),
  command(withHome("sudo dockchain setup docker")),
  soft("To sign and publish an image of your own:"),
  inThis("dockchain publish IMAGE"));
