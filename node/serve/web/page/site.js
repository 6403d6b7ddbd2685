// The site: its members, and whether what is shown is of all of them.
import {chips, heading, make, soft, table} from "./elements.js";
import {get, status} from "./node.js";
import {ago, bytes, short} from "./words.js";

export let everywhere = "";
const called = m => make("bdi", {title: m.peer}, m.name || short(m.peer));

// extent chooses between this node and its site, where it is in one. The browser remembers the choice.
export function extent(changed) {
  everywhere = status?.site?.name && localStorage.getItem("site") || "";
  return status?.site?.name && make("div", {class: "line filters"}, chips("Scope", [["", "This node"], ["true", "All of " + status.site.name]], everywhere, value => {
    localStorage.setItem("site", everywhere = value);
    return changed();
  }));
}

// missing names the members that did not answer.
export const missing = silent => silent?.length > 0 && soft("No answer from ", silent.map((m, i) => [i > 0 && ", ", called(m)]), ": their pulls are missing.");

export async function machines(box, signal) {
  const {members} = await get("status?site=true", signal);
  box.replaceChildren(heading("Members"), table(["Member^", "#Pulls today", "#Saved today", "#Disk*", "#Started*"], members.map(m => m.silent ? [called(m), "no answer", "", "", ""]
    : [called(m), m.today?.pulls ?? 0, bytes(m.today?.bytes_saved ?? 0), bytes(m.bytes), ago(m.started)])));
}
