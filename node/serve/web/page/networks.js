// The node's networks: which one the page shows, and who belongs to a private one.
import {command, heading, make, sheet, soft, table} from "./elements.js";
import {get, network, status, withHome} from "./node.js";
import {ago} from "./words.js";

/** @type {(name: string, isPrivate: unknown) => string} */
const networkLabel = (name, isPrivate) => name + (isPrivate ? " · members only" : " · open to anyone");

// chooser names the network, and changes it where the node has several.
export async function chooser() {
  const all = network || status.further_networks ? (await get("networks").catch(() => null))?.networks : null;
  if (!all) return networkLabel(status.private?.name ?? status.network, status.private);
  return make("select", {"aria-label": "Network", change: e => {
    sessionStorage.setItem("network", e.target.value);
    location.hash = "#/";
    location.reload();
  }}, all.map(n => make("option", {value: n.first ? "" : n.name, selected: n.first ? !network : n.name === network}, networkLabel(n.name, n.private))));
}

const day = time => time ? time.slice(0, 10) : "";

export async function members(signal) {
  const own = status.private;
  if (!own) return "";
  const all = (await get(`networks/${own.name}/members`, signal)).members.filter(m => m.state !== "removed");
  return sheet(heading("Members of " + own.name),
    own.state === "member" ? soft(`This node is a member, as ${own.member}${own.until ? ", until " + day(own.until) : ""}.`)
      : [make("p", {}, `This node is not a member: ${own.reason}. To join with a new invitation:`), command(withHome("dockchain network join"))],
    all.length > 0 && table(["Member^", "Permission", "Expires*", "#Nodes", "#Last seen*"], all.map(m => [m.name, m.state === "member" ? m.may : "none", day(m.until), m.online, m.me || m.online ? "now" : m.seen ? ago(m.seen) : "never"])));
}
