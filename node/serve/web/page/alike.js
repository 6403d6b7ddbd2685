// What a shortened id can mean: others may have made one that looks the same.
import {make} from "./elements.js";
import {get, query} from "./node.js";
import {badge, stands} from "./signer.js";
import {to} from "./words.js";

export async function alikeView(box, words, signal) {
  box.append(make("h1", {}, "Matches for “" + words + "”"));
  const isImage = words.includes("/"), {names} = await get("names" + query({[isImage ? "ref" : "author"]: words}), signal);
  box.append(make("ul", {class: "rows"}, names.map(n => make("li", {}, badge(n.known ? "yes" : "mind", n.known ? "✓" : "?"), make("p", {class: "name"}, make("a", {class: "open", href: isImage ? to(n.name) : "#/search/" + encodeURIComponent("author:" + n.author)}, n.name)),
    make("p", {class: "meta small soft"}, make("span", {class: n.known ? "yes-word" : "mind-word"}, n.known ? "known author" : "unknown author"), stands(n.standing) && make("span", {}, stands(n.standing)))))));
}
