// The other tags of an image's repository.
import {make} from "./elements.js";
import {get, query} from "./node.js";
import {parts, to} from "./words.js";

const maxTagLinks = 12;

/**
 * Returns the search query that finds all tags of an image's repository.
 * @param {{ref: string, author: string}} image
 */
function repositoryQuery({ref, author}) {
  const name = parts(ref).slice(0, 2).join("");
  return author ? `repo:${name.slice(name.indexOf("/") + 1)} author:${author}` : "repo:" + name;
}

/**
 * Returns the URL of the view that lists all tags of an image's repository.
 * @param {{ref: string, author: string}} image
 */
export const allTagsURL = image => "#/tags/" + encodeURIComponent(repositoryQuery(image));

/**
 * Returns links to an image's other tags, highest version first, or null if it has none. It queries no index node.
 * @param {{ref: string, author: string, tags?: string[], shared?: object}} image
 * @param {AbortSignal} signal
 */
export async function tagLinks(image, signal) {
  const [owner, repository] = parts(image.ref);
  let refs = (image.tags ?? []).map(tag => `${owner}${repository}:${tag}`);
  if (image.shared) { // /api/v1/show lists tags only for releases
    /** @type {{results: {ref: string, shared?: object}[]}} */
    const {results} = await get("search" + query({q: repositoryQuery(image), limit: 100}), signal);
    refs = results.filter(found => found.shared).map(found => found.ref);
  }
  const links = refs
    .filter(ref => ref !== image.ref)
    .sort((a, b) => b.localeCompare(a, "en", {numeric: true}))
    .slice(0, maxTagLinks)
    .map(ref => make("a", {class: "tag", href: to(ref)}, ref.split(":").pop()));
  if (!links.length) return null;
  return make("p", {class: "line small"},
    make("span", {class: "soft"}, "Other tags"), links, make("a", {href: allTagsURL(image)}, "All tags"));
}
