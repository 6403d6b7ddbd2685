// The names and addresses of peers.
//
// Names come only from members of the node's site or private network. Nodes do not send their host names to
// strangers, and a reverse DNS lookup would reveal the node's peers to name servers.
import {make} from "./elements.js";
import {get, status} from "./node.js";

/** @typedef {{id: string, name?: string, address?: string, addrs?: string[]}} Peer */

/**
 * Returns a peer's HOST:PORT, "via HOST:PORT" if it is connected only through a relay, or "" if it has no address.
 * @param {Peer} peer
 */
export function peerAddress({address, addrs = []}) {
  if (address) return address;
  const direct = addrs.find(addr => !addr.includes("/p2p-circuit"));
  if (direct) return hostPort(direct);
  return addrs.length ? "via " + hostPort(addrs[0]) : "";
}

/**
 * Returns the HOST:PORT at the start of a multiaddr.
 * @param {string} multiaddr
 */
function hostPort(multiaddr) {
  const [, protocol, host, , port] = multiaddr.replace(/^\/ip6zone\/[^/]+/, "").split("/");
  return (protocol === "ip6" ? `[${host}]` : host) + ":" + port;
}

/**
 * Returns the member names of the private network's nodes, by peer id.
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, string>>}
 */
export async function peerNames(signal) {
  if (!status?.private) return new Map();
  /** @type {{members: {name: string, nodes?: string[]}[]}} */
  const {members} = await get(`networks/${status.private.name}/members`, signal).catch(() => ({members: []}));
  return new Map(members.flatMap(({name, nodes}) => (nodes ?? []).map(id => [id, name])));
}

/**
 * Shows a peer's host name or else its member name, its address and its id.
 * @param {Peer} peer
 * @param {Map<string, string>} names
 */
export function peerLabel(peer, names) {
  const name = make("b", {dir: "auto"}, peer.name ?? names.get(peer.id));
  const id = make("code", {class: "soft", title: peer.id}, peer.id.slice(0, 4) + "…" + peer.id.slice(-6));
  return [name, " ", make("bdi", {}, peerAddress(peer)), make("br"), id];
}
