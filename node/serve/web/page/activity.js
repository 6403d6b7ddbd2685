// What was saved, what ran on this machine, and what was pulled.
import {choose, command, heading, make, sheet, shown, soft, table} from "./elements.js";
import {get, isService, query, withHome} from "./node.js";
import {ago, bytes, date, dayLong, duration, named, short, to} from "./words.js";
import {bars, figures, key, share} from "./plots.js";
import {lanes, runsOf} from "./lanes.js";
import {everywhere, extent, machines, missing} from "./site.js";

const spans = [["30", "30 days"], ["90", "90 days"], ["365", "1 year"]];
let span = "";

export async function activityView(box, _, signal) {
  const all = make("div"), fill = async () => {
    const saved = sheet(), ran = sheet(heading("Containers on this machine")), pulled = sheet(heading("Pulls"));
    all.replaceChildren(saved, ran, pulled);
    await Promise.all([savings(saved, signal), (everywhere ? machines : running)(ran, signal), pulls(pulled, signal)]);
  };
  span ||= innerWidth < 600 ? "14" : "30";
  box.append(...shown([make("h1", {class: "unseen"}, "Activity"), extent(fill), all]));
  await fill();
}

async function savings(box, signal) {
  const days = +span, first = Date.now() - (days - 1) * dayLong, on = t => new Date(t).toISOString().slice(0, 10);
  const {registries, silent} = await get("stats/registries" + query({daily: "true", from: on(first), site: everywhere}), signal);
  const sum = (list, field) => list.reduce((n, r) => n + r[field], 0), by = Map.groupBy(registries, r => r.day);
  const all = Array.from({length: days}, (_, i) => {
    const day = on(first + i * dayLong), list = by.get(day) ?? [], saved = sum(list, "bytes_saved"), paid = sum(list, "bytes_from_upstream"), name = date(day).replace(/ \d+$/, "");
    return {day, name, saved, paid, peers: sum(list, "bytes_from_peers"), parts: [["near", saved], ["registry", paid]], title: `${name}: ${bytes(saved)} saved, ${bytes(paid)} from registries`};
  });
  const saved = sum(all, "saved"), paid = sum(all, "paid"), name = days === 365 ? "1 year" : days + " days";
  box.replaceChildren(...shown([missing(silent)]), make("div", {class: "line"}, make("div", {}, make("p", {class: "big"}, bytes(saved) + " saved"), soft(`of ${bytes(saved + paid)} pulled in ${name}`)),
    make("span", {class: "end"}, choose("Period", days === 14 ? [["14", "14 days"], ...spans] : spans, span, async value => {
      span = value;
      await savings(box, signal);
      box.querySelector("select").focus();
    }))),
  bars("Pulls by day", all),
  make("p", {class: "small line"}, key("near", "saved " + bytes(saved)), key("registry", "from registries " + bytes(paid)), make("span", {class: "end soft"}, `${bytes(sum(registries, "bytes_from_peers"))} from peers, including ${bytes(sum(registries, "bytes_from_neighbours"))} from neighbours`)),
  figures(["Day", "#Saved", "#From registries", "#From peers"], all.filter(d => d.saved || d.paid || d.peers).reverse().map(d => [date(d.day), bytes(d.saved), bytes(d.paid), bytes(d.peers)])));
}

async function running(box, signal) {
  const [runs, {images}] = await Promise.all([runsOf(signal), get("top?order=worst&limit=5", signal).catch(() => ({images: []}))]);
  const sudo = isService() ? "sudo " : "";
  if (!runs) return box.append(soft("The node does not watch this machine's containers. To record them:"), command(`${sudo}${withHome("dockchain config set watch_docker true")} && ${sudo}${withHome("dockchain restart")}`));
  box.firstChild.append(make("span", {class: "soft small"}, "last 24 hours"), make("span", {class: "end small"}, key("crash", "failed")));
  box.append(...lanes(runs));
  const worst = images.filter(i => i.bad > 0);
  if (worst.length) box.append(make("h3", {}, "Most failures"), table(["Image^", "#Days with failures", "#Days without"], worst.map(i => [make("bdi", {}, i.name || i.release || short(i.digest ?? i.config)), i.bad, i.clean])));
}

async function pulls(box, signal, limit = 20) {
  const list = (await get("pulls" + query({limit, site: everywhere}), signal)).pulls;
  if (!list.length) return box.append(soft("No pulls yet."));
  const source = p => [["disk", p.bytes_from_disk], ["near", p.bytes_from_neighbours], ["peers", p.bytes_from_peers - p.bytes_from_neighbours], ["registry", p.bytes_from_upstream]];
  const size = p => source(p).reduce((n, [, v]) => n + v, 0), words = {disk: "this disk", near: "neighbours", peers: "other peers", registry: "registries"};
  box.replaceChildren(heading("Pulls", make("span", {class: "end small line"}, Object.entries(words).map(([kind, text]) => key(kind, text)))),
    table(["Image^", "Source", "#Size", "#Duration*", "#When"], list.map(p => [
      [make("a", {href: to(p.name)}, named(p.name)), p.state === "failed" && make("span", {class: "no-word small"}, " failed: ", make("bdi", {}, p.cause?.text || p.why || "not found")), p.state === "running" && make("span", {class: "soft small"}, " running"), p.member && make("span", {class: "soft small"}, " on ", make("bdi", {}, p.member))],
      make("span", {role: "img", title: source(p).filter(([, v]) => v > 0).map(([kind, v]) => words[kind] + " " + bytes(v)).join(", ")}, share(source(p), {class: "source"})), bytes(size(p)), duration(p.seconds), ago(p.started)])));
  if (list.length === limit && limit < 1000) {
    box.append(make("button", {type: "button", click: async () => {
      await pulls(box, signal, Math.min(limit * 5, 1000));
      box.querySelectorAll("tbody a")[limit]?.focus();
    }}, "More pulls"));
  }
}
