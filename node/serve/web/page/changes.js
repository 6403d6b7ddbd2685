// Where an image was built from, and what has changed since the tag before.
import {make, sheet, heading, soft, action, theirs} from "./elements.js";
import {ask} from "./node.js";
import {count, parts} from "./words.js";

export function changes(image, signal) {
  const out = make("div", {role: "status"}), row = (word, text) => make("li", {}, word + " ", theirs("code", text));
  const compare = async () => {
    out.replaceChildren(soft("Fetching and comparing layers …"));
    const diff = await ask("POST", "diff", {from: image.before, to: image.ref, limit: 100}, signal).finally(() => out.replaceChildren());
    out.append(...diff.platforms.flatMap(p => [make("p", {}, p.platform + ": " + p.answer + (p.differing ? ", " + count(p.differing, "file") : "")),
      make("ul", {class: "small"}, (p.starts ?? []).map(s => row(s.name + " is now", s.is || "not set")), (p.files ?? []).map(f => row(f.kind, f.path)))]));
  };
  return (image.before || image.built_from) && sheet(heading("Source and changes"), image.built_from && theirs("p", "Built from " + image.built_from),
    image.before && action("Compare with " + parts(image.before)[2].slice(1), null, compare), out);
}
