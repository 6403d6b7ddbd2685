// The names and addresses of peers.
//
// Names come only from members of the node's site or private network. Nodes do not send their host names to
// strangers, and a reverse DNS lookup would reveal the node's peers to name servers.
import {make} from "./elements.js";
import {get, status} from "./node.js";

/** @typedef {{id: string, addrs?: string[]}} Peer */

/**
 * Returns a peer's HOST:PORT, "via HOST:PORT" if it is connected only through a relay, or "" if it has no address.
 * @param {Peer} peer
 */
export function peerAddress({addrs = []}) {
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
 * Returns the names of peers by id: host names in the site, and otherwise member names in the private network.
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, string>>}
 */
export async function peerNames(signal) {
  /** @type {(path: string) => Promise<{name?: string, peer?: string, nodes?: string[]}[]>} */
  const list = path => get(path, signal).then(response => response.members, () => []);
  const lists = await Promise.all([
    status?.private ? list(`networks/${status.private.name}/members`) : [],
    status?.site?.name ? list("status?site=true") : [],
  ]);
  const names = new Map();
  for (const {name, peer, nodes} of lists.flat()) {
    if (name) (nodes ?? [peer]).forEach(id => names.set(id, name));
  }
  return names;
}

/**
 * Shows a peer's address and id at once, and adds its name later: a silent site member delays names by two seconds.
 * @param {Peer} peer
 * @param {Promise<Map<string, string>>} names
 */
export function peerLabel(peer, names) {
  const name = make("b", {dir: "auto"});
  names.then(byID => name.append(byID.get(peer.id) ?? ""));
  const id = make("code", {class: "soft", title: peer.id}, peer.id.slice(0, 4) + "…" + peer.id.slice(-6));
  return [name, " ", peerAddress(peer), make("br"), id];
}
