// Questions, and how an image leaves this node.
import {action, make} from "./elements.js";
import {ask, query} from "./node.js";

// question shows a text with buttons, each of which closes it. The focus returns to where it was.
export function question(title, text, ...answers) {
  const box = make("dialog", {"aria-label": title, close: () => box.remove()}, make("h2", {}, title), text.map(t => make("p", {}, t)), make("div", {class: "line"}, answers));
  answers.forEach(b => b.addEventListener("click", () => box.close()));
  document.body.append(box);
  box.showModal();
}
export const no = text => make("button", {type: "button", autofocus: true}, text);

// removal is a button that removes an image from the node, after a question.
export function removal(image, name, which, pinned, gone) {
  const published = image.kind === "published" || /^me\//.test(name);
  const really = (text, yes) => question("Remove " + name + "?", text, action("Remove it", "", () => remove(yes), {class: "first"}), no("Keep it"));
  async function remove(yes) {
    try {
      const {notes} = await ask("DELETE", "images" + query({image: which, yes}));
      gone();
      if (notes) question("Removed " + name, notes, no("Close"));
    } catch (e) {
      if (e.code !== "kept") throw e;
      really([e.message.replace(/^.*?: (.)/, (_, first) => first.toUpperCase()) + "."], true); // only the node knows that it is shared
    }
  }
  return action("Remove", name, () => really([
    published ? "You published it. Others will no longer get it from this node. If no other node has it, it is lost." : (pinned() ? "You pinned it. " : "") + "You can fetch it again as long as others have it."], published || pinned()));
}
