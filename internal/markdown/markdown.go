// Package markdown parses untrusted Markdown into a tree that a web page can render without using any of the author's
// HTML. It supports CommonMark (spec.commonmark.org), plus the tables and bare links of GitHub Flavored Markdown
// (github.github.com/gfm).
//
//	# Demo
//	Get it *here*: <https://example.org/>
//
// becomes
//
//	[{"kind":"heading","level":1,"children":[{"kind":"text","text":"Demo"}]},
//	 {"kind":"paragraph","children":[{"kind":"text","text":"Get it "},
//	  {"kind":"emphasis","children":[{"kind":"text","text":"here"}]},{"kind":"text","text":": "},
//	  {"kind":"link","link":"https://example.org/","children":[{"kind":"text","text":"https://example.org/"}]}]}]
//
// The tree has no HTML, no images, and only links with one of [Schemes]. Its size and the parsing time are bounded for
// any input.
package markdown

import (
	"strings"
	"unicode"
)

// Kinds of nodes, with the children that each has: first blocks, then inline nodes.
const (
	Heading   = "heading"   // a heading of level 1 to 6; children are inline nodes
	Paragraph = "paragraph" // children are inline nodes
	List      = "list"      // children are Item nodes
	Item      = "item"      // a list item; children are block nodes
	Quote     = "quote"     // a block quote; children are block nodes
	Code      = "code"      // a code block, in Node.Text
	Rule      = "rule"      // a horizontal rule
	Table     = "table"     // children are Row nodes; the first is the header
	Row       = "row"       // children are Cell nodes, equally many in each row
	Cell      = "cell"      // a table cell; children are inline nodes

	Text     = "text"     // plain text, in Node.Text; a newline counts as a space
	Strong   = "strong"   // bold text; children are inline nodes
	Emphasis = "emphasis" // italic text; children are inline nodes
	Span     = "span"     // inline code, in Node.Text
	Link     = "link"     // children are inline nodes other than links
	Break    = "break"    // a hard line break
)

// Node is an element of a parsed Markdown document.
type Node struct {
	Kind     string `json:"kind"`
	Text     string `json:"text,omitempty"`    // plain text, not HTML
	Link     string `json:"link,omitempty"`    // an absolute URL of http, https, mailto or magnet
	Level    int    `json:"level,omitempty"`   // level of a heading, or first number of an ordered list
	Ordered  bool   `json:"ordered,omitempty"` // the items of the list are numbered
	Children []Node `json:"children,omitempty"`
}

const (
	// MaxSource is how much of a document is read, in bytes.
	MaxSource = 64 << 10
	// MaxDepth limits the nesting of nodes. Deeper content becomes plain text.
	MaxDepth = 32
	// MaxNodes limits the number of nodes in a tree. The rest of the document is dropped.
	MaxNodes = 20_000
	// MaxText bounds the texts and links of a tree together, in bytes.
	MaxText = 4 * MaxSource
	// MaxLink is the maximum length of a URL, in bytes. Longer links become plain text.
	MaxLink = 2048
)

// Parse parses a Markdown document and returns its top-level blocks.
func Parse(document string) []Node {
	source := sourceOf(document)
	t := treeBuilder{source: source, nodes: MaxNodes, text: MaxText}
	nodes := t.blocks(parse(source), 0)
	replaceOverrides(nodes)
	return nodes
}

// replaceOverrides replaces the characters that override, embed or isolate a direction of writing with U+FFFD. It
// runs on the tree, because the source can spell them as entities.
func replaceOverrides(nodes []Node) {
	replace := func(r rune) rune {
		if (r >= '\u202a' && r <= '\u202e') || (r >= '\u2066' && r <= '\u2069') {
			return unicode.ReplacementChar
		}
		return r
	}
	for i := range nodes {
		n := &nodes[i]
		n.Text, n.Link = strings.Map(replace, n.Text), strings.Map(replace, n.Link)
		replaceOverrides(n.Children)
	}
}
