// Line breaks in names. Browsers break at spaces and hyphens, and otherwise wherever the line happens to end.

// A word of this many characters still fits a narrow column.
const longWord = 24;
// Longer texts are not names. The limit keeps a stranger's text from becoming thousands of elements.
const longestName = 600;

/**
 * Lets a text break after its slashes. Long words, such as host names, may also break after other punctuation.
 * @param {Node | string} text a node is returned as it is
 * @returns {(Node | string)[]}
 */
export function withBreaks(text) {
  if (typeof text !== "string" || text.length > longestName) return [text];
  /** @type {(Node | string)[]} */
  const pieces = [];
  let start = 0;
  for (const word of text.matchAll(/[^\s/]*\/+|[^\s/]+/g)) {
    for (const mark of word[0].matchAll(word[0].length > longWord ? /[/.:@_]+/g : /\/+/g)) {
      const end = (word.index ?? 0) + (mark.index ?? 0) + mark[0].length;
      pieces.push(text.slice(start, end), document.createElement("wbr"));
      start = end;
    }
  }
  return [...pieces, text.slice(start)];
}
