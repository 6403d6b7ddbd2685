// The page: what the address shows, the search field and the keys.
import {at, command, make, sheet, soft, trouble} from "./elements.js";
import {get, look, signIn, signOut, token, when, withHome} from "./node.js";
import {isLink, linkName, to} from "./words.js";
import {watch} from "./tray.js";
import {imagesView} from "./images.js";
import {skipPause} from "./results.js";
import {imageView} from "./image.js";
import {activityView} from "./activity.js";
import {storageView} from "./storage.js";
import {peersView} from "./peers.js";
import {inboxView} from "./talk.js";
import {chooser} from "./networks.js";
import {alikeView} from "./alike.js";
import {overviewView} from "./overview.js";

const views = [["Overview", "#/"], ["Images", "#/images"], ["Activity", "#/activity"], ["Storage", "#/storage"], ["Peers", "#/peers"]], words = at("words");
let leave = new AbortController(), whole = false, seek = null;

function signedOut(why) {
  return sheet(make("h1", {}, "Sign in"), make("p", {}, why || "To sign in, run this on the node's machine:"), command(withHome("dockchain web")),
    soft("If that machine has no browser, get a link with dockchain web --print."));
}

// address is the view and what it is of.
function address() {
  const [, view, ...rest] = (location.hash.slice(1) || "/").split("/");
  try {
    return [view, decodeURIComponent(rest.join("/"))];
  } catch { // half an escape, cut off by hand
    return [view, rest.join("/")];
  }
}

function frame(view, of) {
  const now = views.find(([, to]) => to === "#/" + (view === "mine" ? "storage" : view)) ?? views[1];
  at("words").form.hidden = !token;
  document.querySelector("nav").replaceChildren(...(token ? views : []).map(v => make("a", {href: v[1], "aria-current": v === now && "page"}, v[0])));
  document.title = (view === "image" ? isLink(of) ? linkName(of) : of : now[0]) + " · dockchain";
  if (document.activeElement !== words) words.value = view === "search" || view === "tags" ? of : "";
}

// render draws what the address says: the heading at once, and the rest when the node has answered.
async function render(why) {
  leave.abort();
  const {signal} = leave = new AbortController(), [view, of] = address(), box = make("div");
  frame(view, of);
  at("main").replaceChildren(box);
  whole = false;
  seek = null;
  if (!token) return box.append(signedOut(why));
  try {
    const found = await ({"": overviewView, image: imageView, activity: activityView, storage: storageView, mine: (b, _, s) => storageView(b, "published", s), tags: (b, q, s) => imagesView(b, q, s, false), peers: peersView, talk: inboxView}[view] ?? (isShort(of) ? alikeView : imagesView))(box, of, signal);
    whole = true;
    if (!signal.aborted && view !== "image" && view !== "tags") seek = found;
  } catch (e) {
    if (!signal.aborted && !e.told) box.append(sheet(make("p", {}, e.message)));
  }
}
const isShort = text => /^bafkrei[a-z2-7]+(…|\.\.\.)/i.test(text);

async function foot() {
  const s = token && await look().catch(() => null);
  const choice = s && await chooser();
  at("network").replaceChildren(...(s && token ? [make("span", {class: "soft"}, "Network"), choice] : []));
  document.querySelector("footer").replaceChildren(...(s && token ? [`Version ${s.version} · `, make("button", {type: "button", class: "plain", click: signOut}, "Sign out")] : []));
}

// ---- the search field and keys

let typing, searching = null; // a timer, and the search under way
function typed() {
  clearTimeout(typing);
  typing = setTimeout(() => searching = search(words.value.trim()), 60);
}
// search opens the image of a link, or lists what other text finds.
async function search(text) {
  if (isLink(text)) {
    location.hash = to(text.replace(/^['"]|['"]$/g, ""));
    return;
  }
  const hash = text ? "#/search/" + encodeURIComponent(text) : "#/images", was = location.hash;
  if (hash === was) return searching;
  history[was.startsWith("#/search/") ? "replaceState" : "pushState"](null, "", hash);
  if (!seek || isShort(text)) return render();
  frame(...address());
  try {
    await seek(text);
  } catch (e) {
    if (!e.told) trouble(e.message);
  }
}
words.addEventListener("input", typed);
words.form.addEventListener("submit", async e => { // Enter leads to the first image that the words find
  e.preventDefault();
  clearTimeout(typing);
  await (searching = search(words.value.trim()));
  if (isLink(words.value)) return;
  const remote = skipPause(), hash = location.hash;
  if (move(0)) return;
  await remote;
  if (location.hash === hash && document.activeElement === words) move(0);
});

// move goes to a row of the list, counted from the one that has the focus.
function move(by) {
  const rows = [...document.querySelectorAll("main .rows .open")], now = rows.findIndex(r => r.closest("li").contains(document.activeElement)), next = by && now >= 0 ? now + by : 0;
  if (next < 0) words.focus();
  else rows[Math.min(next, rows.length - 1)]?.focus();
  return rows.length > 0;
}
addEventListener("keydown", e => {
  if (e.ctrlKey || e.metaKey || e.altKey || document.querySelector("dialog")) return;
  const field = document.activeElement, inText = /^(INPUT|SELECT|TEXTAREA)$/.test(field?.tagName);
  const does = {
    ArrowDown: () => (!inText || field === words) && move(1), ArrowUp: () => !inText && field?.closest(".rows") && move(-1),
    "/": () => !inText && (words.focus(), true), Escape: () => field !== words && (words.focus(), true),
    c: () => !inText && ((field?.closest(".rows > li") ?? document.querySelector("main .get"))?.querySelector("button")?.click(), true),
  }[e.key];
  if (does?.()) e.preventDefault();
});

addEventListener("hashchange", async () => {
  if (location.hash.startsWith("#code=")) return start();
  scrollTo(0, 0);
  const drawn = render();
  if (document.activeElement !== words) at("main").focus({preventScroll: true});
  await drawn;
});
document.querySelector(".skip").addEventListener("click", e => {
  e.preventDefault();
  at("main").focus();
});
when("back", () => {
  if (!whole) render();
  watch.now();
});
when("out", () => {
  watch.stop();
  foot();
  render();
});

async function start() {
  const why = await signIn();
  await foot();
  await Promise.all([render(why), watch.now()]);
}
start();
