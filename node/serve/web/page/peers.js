// The peers: how far away they are, how they are reached, and what they gave.
import {command, draw, heading, make, sheet, soft, table} from "./elements.js";
import {get, inThis, look} from "./node.js";
import {bytes, count, duration} from "./words.js";
import {members} from "./networks.js";
import {peerAddress, peerLabel, peerNames} from "./hosts.js";
import {plot} from "./plots.js";

const roads = {tcp: "TCP", quic: "QUIC", relay: "relay"}, slowest = 1000, listed = 200;
const road = p => [roads[p.road] ?? p.road, p.near && "local network", p.punched && "through a NAT", p.site && (p.site === "member" ? "site member" : "neighbour")].filter(Boolean).join(", ");

export async function peersView(box, _, signal) {
  const title = heading("Peers");
  box.append(make("h1", {class: "unseen"}, "Peers"), title);
  const [{peers}, status] = await Promise.all([get("peers", signal), look(signal)]), connected = peers.filter(p => p.connected).sort((a, b) => (a.latency_ms || 1e9) - (b.latency_ms || 1e9));
  const elsewhere = status.addresses.peer.filter(a => !/^\/ip(4\/127\.|6\/::1\/)/.test(a)), addresses = elsewhere.length ? elsewhere : status.addresses.peer; // the others lead to this machine alone
  const names = await peerNames(signal);
  title.append(make("span", {class: "soft"}, `${connected.length} connected, ${peers.length} known`));
  box.append(connected.length ? sheet(strip(connected), table(["Peer^", "Connection*", "#Latency", "#Received, 24 h", "#Sent, 24 h", "Reputation*"], connected.slice(0, listed).map(p => [peerLabel(p, names), road(p), p.latency_ms ? duration(p.latency_ms / 1000) : "", bytes(p.bytes_from ?? 0), bytes(p.bytes_to ?? 0), make("span", {class: "small soft"}, (p.reasons ?? []).join("; ") || "no history")])),
    connected.length > listed && soft("and " + count(connected.length - listed, "more peer")))
    : sheet(make("p", {}, "No peers yet. The node looks for peers automatically. To connect to a node that you know:"), inThis("dockchain peers --connect ADDRESS")),
  await members(signal),
  sheet(heading("This node's addresses"), addresses.map(command)));
}

// strip has a dot for each peer: from left to right by latency, on a logarithmic scale, in a row for each road.
function strip(peers) {
  const rows = Object.keys(roads).filter(r => peers.some(p => p.road === r)), measured = peers.filter(p => p.latency_ms > 0);
  return measured.length > 0 && plot("Latency of peers", rows.length * 28 + 26, width => {
    const left = 44, x = ms => left + 8 + (width - left - 20) * Math.log10(Math.min(Math.max(ms, 0.1), slowest) * 10) / 4;
    return [rows.map((r, i) => [draw("text", {x: 0, y: i * 28 + 18}, roads[r]), draw("line", {class: "rule", x1: left, x2: width, y1: i * 28 + 14, y2: i * 28 + 14})]),
      measured.map(p => draw("circle", {class: p.near ? "near" : "peers", cx: x(p.latency_ms), cy: rows.indexOf(p.road) * 28 + 14, r: 6}, draw("title", {}, `${peerAddress(p)}: ${duration(p.latency_ms / 1000)}`))),
      [0.1, 1, 10, 100, 1000].map(ms => draw("text", {x: x(ms), y: rows.length * 28 + 18, "text-anchor": ms === slowest ? "end" : "middle"}, duration(ms / 1000)))];
  });
}
