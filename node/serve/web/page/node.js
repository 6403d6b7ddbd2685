// The node: requests to /api/v1, and nothing else.
import {command, at, trouble} from "./elements.js";

class Refusal extends Error {
  constructor(status, error) {
    super(error?.message ?? "The node returned HTTP " + status);
    Object.assign(this, {status, code: error?.code});
  }
}

export let token = sessionStorage.getItem("token");
export let network = sessionStorage.getItem("network") ?? ""; // "": the first
export let lost = null; // a timer, while the node does not answer
/** @type {?Record<string, any>} the last answer of /api/v1/status */
export let status = null;
const watchers = {back: [], out: []};
export const when = (what, f) => watchers[what].push(f);

// ask sends a request. Streams end with their answer, which is the last line.
export async function ask(method, path, body, signal) {
  let res, text;
  try {
    res = await fetch("/api/v1/" + path, {
      method, signal, cache: "no-store", credentials: "omit", redirect: "error",
      headers: {Authorization: "Bearer " + token, "Dockchain-Network": network, ...(body && {"Content-Type": "application/json"})},
      body: body && JSON.stringify(body),
    });
    text = await res.text();
  } catch (e) {
    if (!signal?.aborted) away();
    throw Object.assign(e, {told: true});
  }
  if (res.status === 401 && path !== "page/session") {
    signOut();
    throw Object.assign(new Refusal(401), {told: true});
  }
  if (res.status === 204) return null;
  const stream = res.headers.get("Content-Type")?.startsWith("application/x-ndjson");
  const answer = JSON.parse(stream ? text.trim().split("\n").pop() : text || "{}");
  if (answer.error?.code === "no_network" && path === "status") { // the node has left it
    sessionStorage.removeItem("network");
    location.reload();
  }
  if (!res.ok || answer.error) throw new Refusal(res.status, answer.error);
  return stream ? answer.result : answer;
}
export const get = (path, signal) => ask("GET", path, null, signal);
export const query = values => "?" + new URLSearchParams(Object.entries(values).filter(([, v]) => v));
export const look = async signal => status = await get("status", signal);
/** Reports whether the node runs as the system service. */
export const isService = () => status?.home.startsWith("/var/lib/");

/**
 * Adds --home to a command, unless the node has one of the usual data directories.
 * @param {string} text
 */
export function withHome(text) {
  const home = network ? status?.home.replace(/\/networks\/[^/]+$/, "") : status?.home;
  if (!home || /\/(\.local\/share|var\/lib)\/dockchain$/.test(home)) return text;
  return `${text} --home ${/^[\w/.-]+$/.test(home) ? home : `'${home.replaceAll("'", "'\\''")}'`}`;
}

// away says that the node is gone, with the command that starts it. What was read stays, in grey and without its buttons.
function away() {
  if (lost) return;
  trouble("The node is not responding. This page reconnects automatically. To start the node:", command(isService() ? "sudo systemctl start dockchain" : withHome("dockchain run")));
  at("main").inert = at("tray").inert = true;
  lost = setInterval(async () => {
    try {
      if (!(await fetch("/healthz", {cache: "no-store"})).ok) return;
    } catch {
      return;
    }
    clearInterval(lost);
    lost = null;
    at("main").inert = at("tray").inert = false;
    trouble();
    watchers.back.forEach(f => f());
  }, 2000);
}

export function signOut() {
  sessionStorage.removeItem("token");
  token = null;
  trouble();
  watchers.out.forEach(f => f());
}

// signIn exchanges the code behind the # of the address, which works once.
export async function signIn() {
  const [, code, chosen] = /^#code=(\w+)(?:&network=(.+))?$/.exec(location.hash) ?? [];
  if (!code) return "";
  history.replaceState(null, "", "#/");
  try {
    token = (await ask("POST", "page/session", {code})).token;
    sessionStorage.setItem("token", token);
    if (chosen) {
      network = decodeURIComponent(chosen);
      sessionStorage.setItem("network", network);
    }
    return "";
  } catch (e) {
    return token ? "" : e.message;
  }
}

// registry is how clients on this machine name the node's registry.
export function registry() {
  const [, host, port] = /^(.*):(\d+)$/.exec(status?.addresses.registry ?? "") ?? [];
  if (!port) return "";
  const loopback = h => /^(localhost|127\..*|\[::1\])$/.test(h), any = /^(0\.0\.0\.0|\[::\])$/.test(host);
  return (loopback(host) || any && loopback(location.hostname) ? "localhost" : any ? location.hostname : host) + ":" + port;
}
// pull is the command that gets an image, and fetch the one of a node without a registry.
export const pull = (ref, tool) => pullCached(full(ref), tool);
// pullCached is pull for a name outside any network, such as that of a cached image.
export const pullCached = (ref, tool = localStorage.getItem("tool") ?? "docker") => registry() ? tool + " pull " + (tool === "podman" ? "--tls-verify=false " : "") + registry() + "/" + ref : withHome("dockchain fetch " + ref + " --load");
const full = ref => (status?.private ? status.private.name + "/" : "") + ref;
/** @type {(text: string) => string} Makes a command one of the network that the page shows. */
export const withNetwork = text => network || status?.further_networks ? `${text} --network ${status.private?.name ?? status.network}` : text;
// inThis shows a command for this node, in that network.
export const inThis = text => command(withHome(withNetwork(text)));
// audience is who can read what is signed in that network, as the start of a sentence.
export const audience = () => status.private ? "All members of " + status.private.name : "Anyone";
