// The disk, and all images on it.
import {action, chips, choose, heading, make, sheet, soft, table} from "./elements.js";
import {ask, get, look, query} from "./node.js";
import {ago, bytes, count, dayLong, named, short, to} from "./words.js";
import {key, share} from "./plots.js";
import {no, question, removal} from "./remove.js";
import {cachedSummary} from "./cached.js";

const kinds = {published: ["Published by you", "near"], pinned: ["Pinned", "yes-fill"], fetched: ["Fetched", "peers"], registry: ["From other registries", "registry"], lent: ["Stored for others", "mind-fill"], spare: ["Cached in spare space", "disk"],
  pushed: ["Pushed here", "disk"], unfinished: ["Unfinished downloads", "disk"], unneeded: ["Unused files", "disk"], database: ["Database", "disk"], index: ["Search index", "disk"]};
const month = 30 * dayLong, atMost = 1000;
const tests = {
  size: [["", "Any size"], ["100", "Over 100 MB"], ["1000", "Over 1 GB"]], holders: [["", "Any peer count"], ["0", "On no peer"], ["2", "On at most 2 peers"]], used: [["", "Used at any time"], ["1", "Not used for 30 days"], ["3", "Not used for 90 days"]],
};
const passes = (i, f) => i.size >= (f.size || 0) * 1e6 && (!f.holders || i.holders != null && i.holders <= +f.holders) && (!f.used || Date.now() - Date.parse(i.used) > f.used * month);

export async function storageView(box, kind, signal) {
  const disk = sheet(heading("Disk")), list = make("div"), filter = {kind: kind in kinds ? kind : "", size: "", holders: "", used: ""};
  box.append(make("h1", {class: "unseen"}, "Storage"), disk, list);
  let images = [], total = 0;
  const found = make("p", {class: "soft small"}), rows = make("div");
  const show = () => {
    const left = images.filter(i => passes(i, filter));
    found.textContent = count(left.length, "image") + (total > images.length ? ` among the largest ${images.length.toLocaleString("en")} of ${total.toLocaleString("en")}` : "");
    rows.replaceChildren(left.length ? table(["Image^", "#Size", "#Peers*", "#Last used*", "Pinned", ""], left.map(i => here(i, refresh))) : soft(filter.kind === "published" ? "None yet. dockchain publish signs and publishes an image." : "No images."));
  };
  const load = async () => {
    const answer = await get("images" + query({kind: filter.kind, limit: atMost}), signal);
    ({images, total} = answer);
    show();
  };
  const refresh = () => Promise.all([load(), fill(disk, signal, refresh)]);
  const [all] = await Promise.all([fill(disk, signal, refresh), load()]);
  const there = all.kinds.filter(k => k.images > 0 && k.kind !== "pushed" || k.kind === filter.kind).map(k => [k.kind, (kinds[k.kind] ?? [k.kind])[0]]);
  list.append(sheet(heading("Images on this node"), make("div", {class: "line filters"}, chips("Kind", [["", "All"], ...there.some(([k]) => k === filter.kind) || !filter.kind ? there : [[filter.kind, kinds[filter.kind][0]], ...there]], filter.kind, value => {
    filter.kind = value;
    return load();
  }), Object.entries(tests).map(([name, choices]) => choose({size: "Size", holders: "Peers", used: "Last use"}[name], choices, "", value => {
    filter[name] = value;
    show();
  }))), found, rows));
}

// fill draws the disk as one bar: each kind, and what is free or left of the quota.
async function fill(box, signal, refresh) {
  const [{storage: s}, all] = await Promise.all([look(signal), get("images?limit=1", signal)]), free = s.quota ? Math.max(s.quota - s.used, 0) : s.free, left = bytes(free) + (s.quota ? ` left of ${bytes(s.quota)} for images` : " free");
  const parts = all.kinds.filter(k => k.bytes > 0).map(k => [...kinds[k.kind] ?? [k.kind, "disk"], k.bytes - (k.kind === "database" && all.reserved || 0), k.images]);
  if (all.reserved) parts.push(["Reserved for a full disk", "disk", all.reserved]);
  box.replaceChildren(heading(bytes(all.bytes) + " in the data directory", make("span", {class: "soft"}, left), make("span", {class: "end"}, action("Free up space", "", () => room(refresh)))),
    share([...parts.map(([name, colour, size]) => [colour, size, name + ": " + bytes(size)]), ["track", free, left]], {class: "whole"}),
    make("p", {class: "small line"}, parts.map(([name, colour, size, images]) => key(colour, `${name} ${bytes(size)}`, images > 0 && make("span", {class: "soft"}, ` in ${count(images, "image")}`))), key("track", left)));
  return all;
}

async function room(refresh) {
  const would = await ask("POST", "gc", {dry_run: true}), images = would.items.filter(i => i.kind === "image");
  if (!would.freed) return question("Nothing to remove", [would.recent ? `${bytes(would.recent)} arrived recently and cannot be removed yet.` : "Everything on the disk is needed."], no("Close"));
  question(`Remove ${bytes(would.freed)}?`, [count(would.files, "unused file") + (images.length ? " and " + count(images.length, "image") + ":" : "."), ...images.slice(0, 10).map(i => `${i.name || short(i.digest)}, ${bytes(i.bytes)}: ${i.why}`), images.length > 10 ? `and ${images.length - 10} more` : ""].filter(Boolean),
    action("Remove them", "", async () => {
      await ask("POST", "gc", {});
      await refresh();
    }, {class: "first"}), no("Keep them"));
}

function here(image, refresh) {
  const name = image.ref || image.names?.[0] || image.digest;
  const pin = action("", "Pin " + name, async () => {
    await (image.pinned ? ask("DELETE", "pins" + query({target: image.digest})) : ask("POST", "pins", {target: image.digest}));
    image.pinned = !image.pinned;
    pin.setAttribute("aria-checked", String(image.pinned));
  }, {role: "switch", "aria-checked": String(!!image.pinned)});
  pin.setAttribute("aria-label", "Pin " + name);
  return [[image.ref ? make("a", {href: to(image.ref)}, named(image.ref)) : make("code", {title: name}, name.slice(0, 19)), image.revoked && make("span", {class: "no-word small"}, " revoked: ", make("bdi", {}, image.revoked)),
    image.only_here && make("span", {class: "mind-word small", title: "No other node is known to hold this release."}, " only here"), image.cached && cachedSummary(image)],
    bytes(image.size), image.holders ?? "", ago(image.used), pin, removal(image, name, image.digest, () => image.pinned, refresh)];
}
