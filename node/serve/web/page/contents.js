// What an image consists of: its layers, how it starts, and its README.
import {draw, make, sheet, heading, choose, facts, theirs} from "./elements.js";
import {get, query} from "./node.js";
import {bytes, count, to} from "./words.js";

const layersAtOnce = 50, blocksAtMost = 60;

export function layersOf(contents, ref, signal) {
  const {layers} = contents, body = make("tbody"), more = make("p"), have = layers.filter(l => l.local).reduce((n, l) => n + l.size, 0);
  let drawn = 0;
  const next = () => {
    body.append(...layers.slice(drawn, drawn += drawn ? 500 : layersAtOnce).map(l => make("tr", {title: l.digest}, make("td", {class: "n"}, bytes(l.size)),
      make("td", {}, l.step ? make("code", {dir: "auto"}, l.step) : make("span", {class: "soft"}, "No build step recorded")), make("td", {class: "n small soft", "data-layer": true}, l.local ? "stored" : "not fetched"))));
    more.replaceChildren(...(drawn < layers.length ? [make("button", {type: "button", click: next}, "Show more of " + count(layers.length, "layer"))] : []));
  };
  next();
  const platforms = contents.platforms ?? [];
  const choice = platforms.length > 1 && choose("Platform", platforms.map(p => p.platform), contents.platform, async platform => {
    const found = await get("contents" + query({ref, platform}), signal).catch(e => ({platform, layers: [], size: 0, error: e.message}));
    const other = layersOf({...found, platforms}, ref, signal);
    box.replaceWith(other);
    other.querySelector("select").focus({preventScroll: true});
  });
  const box = sheet(heading("Layers", choice, make("span", {class: "end small soft", "data-here": bytes(contents.size)}, layers.length ? `${bytes(have)} of ${bytes(contents.size)} stored` : contents.error ?? "none")),
    layers.length > 0 && blocks(layers, contents.size, have), make("table", {class: "layers"}, body), more);
  return box;
}

// blocks draws the layers side by side, each as wide as it is large.
function blocks(layers, size, have) {
  const parts = layers.length > blocksAtMost ? [{size: have, local: true}, {size: size - have}] : layers;
  let x = 0;
  return draw("svg", {class: "bar", viewBox: "0 0 1000 14", preserveAspectRatio: "none", "aria-hidden": "true"}, parts.map(l => {
    const width = 1000 * l.size / (size || 1), block = draw("rect", {class: l.local ? "done" : "track", x, width: Math.max(width - 2, 1), height: 14});
    x += width;
    return block;
  }));
}

// arrived marks the layers on the page as here, where they stand.
export function arrived() {
  document.querySelectorAll("[data-layer]").forEach(e => e.textContent = "stored");
  document.querySelectorAll("[data-here]").forEach(e => e.textContent = "all " + e.dataset.here + " stored");
  document.querySelectorAll("svg.bar .track").forEach(e => e.setAttribute("class", "done"));
}

export function startOf(run) {
  const quoted = words => (words ?? []).map(w => /^[\w@%+=:,./-]+$/.test(w) ? w : "'" + w.replaceAll("'", "'\\''") + "'").join(" ");
  const list = l => l?.length > 0 && theirs("span", l.join(", "));
  return sheet(heading("Configuration"), facts([["User", theirs("span", run.user || "root")], ["Ports", list(run.ports) || "none"], ["Volumes", list(run.volumes)], ["Directory", run.directory && theirs("span", run.directory)],
    ["Command", make("code", {dir: "auto"}, quoted([...(run.entrypoint ?? []), ...(run.command ?? [])]) || "(none)")]]));
}

// tree builds what the node made of a Markdown document.
export function tree(nodes) {
  const tags = {paragraph: "p", item: "li", quote: "blockquote", rule: "hr", row: "tr", cell: "td", strong: "b", emphasis: "i", span: "code", break: "br"};
  return (nodes ?? []).map(n => {
    const inside = n.children ? tree(n.children) : [n.text ?? ""];
    switch (n.kind) {
      case "text": return n.text;
      case "heading": return make("h3", {dir: "auto"}, inside);
      case "code": return make("pre", {tabindex: 0}, n.text);
      case "list": return make(n.ordered ? "ol" : "ul", {start: n.ordered && n.level > 1 && n.level}, inside);
      case "table": return make("div", {class: "scrolls", tabindex: 0}, make("table", {}, inside));
      case "link": return /^(https?:|mailto:)/i.test(n.link) ? make("a", {href: n.link, rel: "noopener noreferrer nofollow", target: "_blank"}, inside)
        : /^magnet:/i.test(n.link) ? make("a", {href: to(n.link)}, inside) : make("span", {}, inside);
      case "rule": case "break": return make(tags[n.kind]);
    }
    return make(tags[n.kind] ?? "span", n.kind === "paragraph" || n.kind === "item" ? {dir: "auto"} : {}, inside);
  });
}
