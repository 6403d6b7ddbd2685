package markdown

import (
	"bufio"
	"bytes"
	"html"
	"net/url"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	tableast "github.com/yuin/goldmark/extension/ast"
	render "github.com/yuin/goldmark/renderer/html"
)

// Schemes are the allowed URL schemes. Relative links and links with other schemes become plain text.
var Schemes = []string{"http", "https", "mailto", "magnet"}

// treeBuilder converts goldmark's AST to Nodes, within MaxNodes and MaxText.
type treeBuilder struct {
	source      []byte
	nodes, text int // remaining budget of nodes and text bytes
}

// reserve counts n against the tree's limits on nodes and text bytes, and reports whether n fits.
func (t *treeBuilder) reserve(n Node) bool {
	if t.nodes < 1 || t.text < len(n.Text)+len(n.Link) {
		return false
	}
	t.nodes--
	t.text -= len(n.Text) + len(n.Link)
	return true
}

// blocks converts the children of a container, such as a document, quote or list item.
func (t *treeBuilder) blocks(of ast.Node, depth int) (all []Node) {
	for c := of.FirstChild(); c != nil && t.nodes > 0; c = c.NextSibling() {
		n, ok := t.block(c, depth)
		if ok {
			all = append(all, n)
		}
	}
	return all
}

func (t *treeBuilder) block(b ast.Node, depth int) (n Node, ok bool) {
	within := t.inline
	switch b := b.(type) {
	case *ast.Heading:
		n = Node{Kind: Heading, Level: b.Level}
	case *ast.Paragraph, *ast.TextBlock:
		n = Node{Kind: Paragraph}
	case *ast.List:
		n, within = Node{Kind: List, Ordered: b.IsOrdered(), Level: b.Start}, t.blocks
	case *ast.ListItem:
		n, within = Node{Kind: Item}, t.blocks
	case *ast.Blockquote:
		n, within = Node{Kind: Quote}, t.blocks
	case *tableast.Table:
		n, within = Node{Kind: Table}, t.blocks
	case *tableast.TableHeader, *tableast.TableRow:
		n, within = Node{Kind: Row}, t.blocks
	case *tableast.TableCell:
		n = Node{Kind: Cell}
	case *ast.ThematicBreak:
		n = Node{Kind: Rule}
		return n, t.reserve(n)
	case *ast.CodeBlock, *ast.FencedCodeBlock:
		n = Node{Kind: Code, Text: strings.TrimSuffix(string(b.Lines().Value(t.source)), "\n")}
		return n, t.reserve(n)
	default: // HTML, and definitions of links
		return n, false
	}
	if !t.reserve(n) {
		return n, false
	}
	n.Children = within(b, depth+1)
	return n, len(n.Children) > 0 || n.Kind == Cell || n.Kind == Item
}

// inline converts the children of a paragraph or of an inline node.
func (t *treeBuilder) inline(of ast.Node, depth int) []Node {
	var l inlineBuffer
	t.addChildren(&l, of, depth)
	l.end()
	return l.nodes
}

// inlineBuffer collects inline nodes, merging adjacent text.
type inlineBuffer struct {
	nodes []Node
	text  strings.Builder // pending text, not yet in nodes
}

func (l *inlineBuffer) end() {
	if l.text.Len() > 0 {
		l.nodes = append(l.nodes, Node{Kind: Text, Text: l.text.String()})
		l.text.Reset()
	}
}

func (t *treeBuilder) add(l *inlineBuffer, n Node) {
	if t.reserve(n) {
		l.end()
		l.nodes = append(l.nodes, n)
	}
}

func (t *treeBuilder) write(l *inlineBuffer, s string) {
	if s == "" || (l.text.Len() == 0 && !t.reserve(Node{Kind: Text})) || t.text < len(s) {
		return
	}
	t.text -= len(s)
	l.text.WriteString(s)
}

func (t *treeBuilder) addChildren(l *inlineBuffer, of ast.Node, depth int) {
	for c := of.FirstChild(); c != nil && t.nodes > 0; c = c.NextSibling() {
		t.addInline(l, c, depth)
	}
}

// addInline converts an inline AST node and appends it to l. Unsupported nodes are replaced by their children.
func (t *treeBuilder) addInline(l *inlineBuffer, in ast.Node, depth int) {
	n := Node{}
	switch in := in.(type) {
	case *ast.Text:
		t.addText(l, in)
		return
	case *ast.CodeSpan:
		t.add(l, Node{Kind: Span, Text: t.code(in)})
		return
	case *ast.RawHTML:
		if isBreak(in.Segments.Value(t.source)) {
			t.add(l, Node{Kind: Break})
		}
		return
	case *ast.AutoLink:
		t.addAutoLink(l, in, depth)
		return
	case *ast.Link:
		n = Node{Kind: Link, Link: safeLink(string(in.Destination))}
	case *ast.Emphasis:
		n = Node{Kind: Emphasis}
		if in.Level > 1 {
			n.Kind = Strong
		}
	}
	if n.Kind == "" || (n.Kind == Link && n.Link == "") || depth >= MaxDepth || !t.reserve(n) {
		t.addChildren(l, in, depth) // for an image, this is its alt text
		return
	}
	if n.Children = t.inline(in, depth+1); len(n.Children) > 0 {
		l.end()
		l.nodes = append(l.nodes, n)
	}
}

// addAutoLink appends a link whose label is its own URL or email address.
func (t *treeBuilder) addAutoLink(l *inlineBuffer, in *ast.AutoLink, depth int) {
	label, to := string(in.Label(t.source)), string(in.URL(t.source))
	if in.AutoLinkType == ast.AutoLinkEmail && !strings.HasPrefix(strings.ToLower(to), "mailto:") {
		to = "mailto:" + to
	}
	n := Node{Kind: Link, Link: safeLink(to), Children: []Node{{Kind: Text, Text: label}}}
	if n.Link == "" || depth >= MaxDepth || t.nodes < 2 || t.text < len(n.Link)+len(label) {
		t.write(l, label)
		return
	}
	t.add(l, n)
	t.reserve(n.Children[0])
}

// addText appends a text node and its trailing line break, if any.
func (t *treeBuilder) addText(l *inlineBuffer, in *ast.Text) {
	s := string(in.Value(t.source))
	if !in.IsRaw() {
		s = unescaped(s)
	}
	if in.SoftLineBreak() && !in.HardLineBreak() {
		s += "\n"
	}
	t.write(l, s)
	if in.HardLineBreak() {
		t.add(l, Node{Kind: Break})
	}
}

// unescaped resolves backslash escapes and entities, such as \* and &copy;. It uses goldmark's HTML writer, then
// undoes the writer's HTML escaping.
func unescaped(s string) string {
	if !strings.ContainsAny(s, `\&`) {
		return s
	}
	var b bytes.Buffer
	w := bufio.NewWriterSize(&b, len(s)+16)
	render.DefaultWriter.Write(w, []byte(s))
	_ = w.Flush() // writes to memory cannot fail
	return html.UnescapeString(b.String())
}

// code returns the text of a code span, with newlines replaced by spaces.
func (t *treeBuilder) code(in *ast.CodeSpan) string {
	var b strings.Builder
	for c := in.FirstChild(); c != nil; c = c.NextSibling() {
		if s, ok := c.(*ast.Text); ok {
			b.Write(s.Value(t.source))
		}
	}
	return strings.ReplaceAll(b.String(), "\n", " ")
}

// isBreak reports whether tag is <br>, the only supported HTML element. Table cells need it.
func isBreak(tag []byte) bool {
	name := strings.ToLower(strings.Trim(string(tag), "</ >"))
	return name == "br"
}

// safeLink returns the normalized link, or "" if it is invalid, too long or has a disallowed scheme.
func safeLink(link string) string {
	u, err := url.Parse(strings.TrimSpace(link))
	if err != nil || !slices.Contains(Schemes, u.Scheme) || (strings.HasPrefix(u.Scheme, "http") && u.Hostname() == "") {
		return ""
	}
	if link = u.String(); len(link) > MaxLink {
		return ""
	}
	return link
}
