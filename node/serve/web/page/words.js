// Sizes, times and names, written as the commands write them.
import {make, withoutOverrides} from "./elements.js";

export function bytes(n) {
  if (n < 1000) return Math.round(n) + " B";
  let unit = -1;
  do {
    n /= 1000;
    unit++;
  } while (n >= 999.5 && unit < 5);
  return +n.toFixed(n < 9.995 ? 2 : n < 99.95 ? 1 : 0) + " " + "kMGTPE"[unit] + "B";
}

export function duration(seconds) {
  const [unit, size] = [["µs", 1e-6, .0009995], ["ms", .001, .9995], ["s", 1, 59.5], ["min", 60, 3600], ["h", 3600, 172800], ["days", 86400, Infinity]].find(u => seconds < u[2]);
  const n = seconds / size;
  return (unit === "s" ? +n.toFixed(n < 9.95 ? 1 : 0) : size < 1 ? Math.round(n) : Math.max(Math.floor(n), 1)) + " " + unit;
}

export const dayLong = 864e5; // milliseconds

function since(time, wholeDays) {
  const then = new Date(time), s = (Date.now() - then) / 1000;
  const days = wholeDays ? Math.floor(Date.now() / dayLong) - Math.floor(then / dayLong) : Math.floor(s * 1000 / dayLong);
  if (wholeDays && (days === 0 || days === 1)) return days ? "yesterday" : "today";
  if (!wholeDays && s > -60 && s < 172800) return s < 60 ? "just now" : s < 3600 ? Math.floor(s / 60) + " min ago" : Math.floor(s / 3600) + " h ago";
  return days > 0 && days < 30 ? days + " days ago" : date(then);
}
export const date = then => new Date(then).toUTCString().slice(5, 16).replace(/^0/, "");

// ago is how long ago something was. Of what people share, only the day is known.
export const ago = (time, wholeDays) => make("time", {datetime: time, title: wholeDays ? date(time) : new Date(time).toLocaleString()}, since(time, wholeDays));

export const count = (n, one) => n.toLocaleString("en") + " " + one + (n === 1 ? "" : "s");
export const short = id => /^[a-z0-9]{50,}$/i.test(id) ? id.slice(0, 8) + "…" + id.slice(-4) : id;
/** @param {string} name an author's alias or id */
export const displayName = name => name === "me" ? "you" : short(name);
export const to = ref => "#/image/" + encodeURIComponent(ref);
export const isLink = text => /^\s*['"]?magnet:\?/i.test(text);
export const linkName = link => withoutOverrides(new URLSearchParams(link.trim().slice(8)).get("dn") || "a magnet link");

// parts of a name: whose it is or where, the repository, and tag or digest.
export function parts(ref) {
  const [, path, end = ""] = /^([^@]*?)(:[^:/@]*|@.*)?$/.exec(ref) ?? [0, ref], cut = /^[^/]*[.:]/.test(path) ? path.lastIndexOf("/") + 1 : path.indexOf("/") + 1;
  return [path.slice(0, cut), path.slice(cut), end];
}

// brief is a name with a short id.
export const brief = ref => ref.replace(/^[a-z0-9]{50,}(?=\/)/, short);

// named shows a name with its repository in bold.
export function named(ref) {
  const [whose, repository, end] = parts(ref), id = short(whose.slice(0, -1));
  return make("bdi", {title: ref}, id + "/" === whose ? whose : make("span", {class: "soft"}, id, whose && "/", make("wbr")), make("b", {}, repository),
    (repository + end).length > 26 && make("wbr"), end.length > 40 ? end.slice(0, 20) + "…" : end);
}
