// The members that have the cached images of a list. The list is drawn first, because a member may be slow.
import {make, shown} from "./elements.js";
import {ask, status} from "./node.js";
import {count} from "./words.js";
import {memberName, nameList} from "./cards.js";

// Members are asked once a list has not changed for this many milliseconds, and so not for each keystroke.
const settleTime = 400;
const maxImages = 1000; // in one request

/** @type {{name: string, note: HTMLElement}[]} */
const pending = [];
let timer = 0;

/**
 * Returns an element that is hidden until it can name the members that have an image.
 * @param {{digest: string, cached: {repository: string}}} image
 */
export function holderNote({digest, cached}) {
  const note = make("span", {hidden: true});
  pending.push({name: `${cached.repository}@${digest}`, note});
  clearTimeout(timer);
  timer = setTimeout(fillNotes, settleTime);
  return note;
}

async function fillNotes() {
  const visible = pending.splice(0).filter(({note}) => note.isConnected).slice(0, maxImages);
  if (!visible.length || !status?.site?.name) return;
  /** @type {{details: import("./cached.js").CacheState[]} | null} */
  const answer = await ask("POST", "cache/details", {images: visible.map(({name}) => name)}).catch(() => null);
  answer?.details.forEach(({members = [], members_unknown: unknown = 0}, i) => {
    visible[i].note.append(...shown([
      members.length ? ["held by ", nameList(members.map(memberName))] : "no complete copy is known",
      unknown > 0 && ` (${count(unknown, "member")} did not answer)`,
    ]));
    visible[i].note.hidden = false;
  });
}
