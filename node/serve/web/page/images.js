// The images that this node has heard of: filters, and a row for each repository.
import {make, quoted, soft, chips, choose, copier} from "./elements.js";
import {inThis, look, pull} from "./node.js";
import {ago, bytes, count, named, to} from "./words.js";
import {badge, signer, stands, warnings} from "./signer.js";
import {listResults, otherTags} from "./results.js";
import {watch} from "./tray.js";
import {unread} from "./talk.js";
import {newsList} from "./news.js";
import {cachedRow} from "./cached.js";

const filter = {which: "", platform: ""}, platforms = new Set(["linux/amd64", "linux/arm64"]);

/**
 * Draws the filters at once, and the results below them. Returns a function that searches for other words.
 * @param {HTMLElement} box
 * @param {string} words
 * @param {AbortSignal} signal
 * @param {boolean} group false to list every tag
 */
export async function imagesView(box, words, signal, group = true) {
  const coverage = make("p", {class: "soft small coverage", role: "status"});
  const rows = make("ul", {class: "rows", "aria-label": "Images"}), more = make("p"), total = make("span", {class: "soft small wide"}), home = make("p", {class: "line small home"}), news = make("div");
  let asking = new AbortController();

  async function find() {
    asking.abort();
    const own = asking = new AbortController(), either = AbortSignal.any([signal, own.signal]);
    const request = {q: words, group, cached: true, platform: filter.platform, signer: filter.which === "trusted" && "trusted", local: filter.which === "local"};
    try {
      await listResults(request, {rows, more, total, coverage, row, empty: () => nothing(words, either)}, either);
    } catch (e) {
      if (!either.aborted) throw e;
    }
  }
  const choice = choose("Platform", [["", "Any platform"], ...platforms], filter.platform, value => {
    filter.platform = value;
    find();
  });
  choice.addEventListener("focus", () => platforms.forEach(p => [...choice.options].some(o => o.value === p) || choice.append(make("option", {}, p))));
  box.append(make("h1", {class: "unseen"}, "Images"), news, home, make("div", {class: "line filters"},
    chips("Filter", [["", "All"], ["trusted", "Trusted"], ["local", "On this node"]], filter.which, value => {
      filter.which = value;
      find();
    }), total, make("span", {class: "end"}, choice)), coverage, rows, more);
  rows.hidden = true;
  const glance = async () => {
    home.hidden = !!words;
    if (words) return news.replaceChildren();
    newsList(signal).then(list => words || news.replaceChildren(...list));
    const s = await look(signal);
    home.replaceChildren(...unread(s.talk), make("a", {href: "#/peers"}, count(s.peers, "peer")), make("a", {href: "#/storage"}, `${count(s.stored_images ?? s.images, "image")} stored, ${bytes(s.bytes)}`),
      make("a", {href: "#/activity"}, bytes(s.today?.bytes_saved ?? 0) + " saved today"));
    if (s.storage?.only_here) home.append(make("a", {href: "#/mine", class: "mind-word"}, count(s.storage.only_here.length, "release") + " of yours only here"));
  };
  await Promise.all([glance(), find()]);
  let ended = null; // fetches: the line above counts what they brought
  watch.each(signal, fetches => {
    const now = fetches.filter(f => f.state === "done").length;
    if (ended !== null && now !== ended) glance().catch(() => {});
    ended = now;
  });
  return async other => {
    words = other;
    await Promise.all([glance(), find()]);
  };
}

async function nothing(words, signal) {
  if (words || filter.which || filter.platform) return [soft("No image matches. If you have a magnet link, paste it above.")];
  const {peers, stored_images: stored} = await look(signal);
  if (stored) return [soft("No published or cached images. ", make("a", {href: "#/storage"}, "Storage"), " shows what else this node holds.")];
  return peers ? [soft("No images yet. Pull one through this node, or publish one:"), inThis("dockchain publish IMAGE")]
    : [soft("No images or peers yet. The node looks for peers automatically. To connect to a node that you know:"), inThis("dockchain peers --connect ADDRESS")];
}

function row(image) {
  image.platforms?.forEach(p => platforms.add(p));
  if (image.cached && !image.shared) return cachedRow(image);
  const [kind, sign, by, , more] = signer(image), text = image.description || image.title, list = (image.platforms ?? []).map(p => p.replace("linux/", ""));
  const here = image.local ? "on this node" : image.local_platforms?.length ? image.local_platforms.join(", ").replaceAll("linux/", "") + " on this node" : "";
  const says = [[make("span", {class: kind + "-word"}, by), more], bytes(image.size),
    list.length > 0 && make("span", {class: "wide"}, list.slice(0, 2).join(", ") + (list.length > 2 ? ` and ${list.length - 2} more` : "")), stands(image.standing),
    image.via && make("span", {title: image.via.join(", ")}, "from " + count(image.via.length, "index node")),
    image.no_holder && make("span", {class: "mind-word"}, "no holder answered"),
    image.unwitnessed && "seen by " + image.unwitnessed, ...warnings(image), here || make("span", {hidden: true, "data-digest": image.digest}, "on this node"), ago(image.created, !!image.shared)];
  return make("li", {}, badge(kind, sign),
    make("p", {class: "name"}, make("a", {href: to(image.ref), class: "open"}, named(image.ref)), otherTags(image)),
    copier(["Copy", make("span", {class: "wide"}, " pull")], image.ref, () => pull(image.ref)),
    text ? quoted("p", text, "says") : make("p", {class: "says soft"}, image.shared ? "From another registry" : "No description"),
    make("p", {class: "meta small soft"}, says.filter(Boolean).map(s => s instanceof Element ? s : make("span", {}, s))));
}
