// Package markdown reads a Markdown document as a tree that a page can build its elements
// from, without any HTML of the document's author. It speaks CommonMark (spec.commonmark.org)
// with the tables and bare links of GitHub Flavored Markdown (github.github.com/gfm).
//
//	# Demo
//	Get it *here*: <https://example.org/>
//
// is
//
//	[{"kind":"heading","level":1,"children":[{"kind":"text","text":"Demo"}]},
//	 {"kind":"paragraph","children":[{"kind":"text","text":"Get it "},
//	  {"kind":"emphasis","children":[{"kind":"text","text":"here"}]},{"kind":"text","text":": "},
//	  {"kind":"link","link":"https://example.org/","children":[{"kind":"text","text":"https://example.org/"}]}]}]
//
// Documents are of strangers. The tree has no HTML, no pictures and no links but [Schemes],
// and its size and the time to make it are bounded, whatever the document is.
package markdown

// Kinds of nodes. Blocks have blocks or inline nodes as children, as is said of each.
const (
	Heading   = "heading"   // of a level from 1 to 6, with inline nodes
	Paragraph = "paragraph" // with inline nodes
	List      = "list"      // with items
	Item      = "item"      // with blocks
	Quote     = "quote"     // with blocks
	Code      = "code"      // a block of code, in its text
	Rule      = "rule"      // a line across the page
	Table     = "table"     // with rows, of which the first is the head
	Row       = "row"       // with as many cells as the others
	Cell      = "cell"      // with inline nodes

	Text     = "text"     // in its text, where a line end is as good as a space
	Strong   = "strong"   // with inline nodes
	Emphasis = "emphasis" // with inline nodes
	Span     = "span"     // code within a line, in its text
	Link     = "link"     // with inline nodes, none of them a link
	Break    = "break"    // the next line begins
)

// Node is a part of a document.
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
	// MaxDepth bounds how deep nodes are nested. What is deeper is text.
	MaxDepth = 32
	// MaxNodes bounds a tree. What comes after them is left out.
	MaxNodes = 20_000
	// MaxText bounds the texts and links of a tree together, in bytes.
	MaxText = 4 * MaxSource
	// MaxLink bounds a link, in bytes. A longer one is text.
	MaxLink = 2048
)

// Parse gives the blocks of a document.
func Parse(document string) []Node {
	source := sourceOf(document)
	t := treeBuilder{source: source, nodes: MaxNodes, text: MaxText}
	return t.blocks(parse(source), 0)
}
