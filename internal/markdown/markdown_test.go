package markdown

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"
)

func say(s string) Node { return Node{Kind: Text, Text: s} }

func paragraph(of ...Node) Node { return Node{Kind: Paragraph, Children: of} }

func link(to string, of ...Node) Node { return Node{Kind: Link, Link: to, Children: of} }

func TestParse(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, document string
		want           []Node
	}{
		{"nothing", " \n\n", nil},
		{"headings", "# A *b*\n\nC\n--\n", []Node{
			{Kind: Heading, Level: 1, Children: []Node{say("A "), {Kind: Emphasis, Children: []Node{say("b")}}}},
			{Kind: Heading, Level: 2, Children: []Node{say("C")}},
		}},
		{"inline", "a **b** `c <d>` e\\*f &copy; g  \nh\ni", []Node{paragraph(
			say("a "), Node{Kind: Strong, Children: []Node{say("b")}}, say(" "), Node{Kind: Span, Text: "c <d>"},
			say(" e*f © g"), Node{Kind: Break}, say("h\ni"),
		)}},
		{"lists", "3. a\n4. b\n   - c\n", []Node{{Kind: List, Ordered: true, Level: 3, Children: []Node{
			{Kind: Item, Children: []Node{paragraph(say("a"))}},
			{Kind: Item, Children: []Node{paragraph(say("b")), {Kind: List, Children: []Node{{Kind: Item, Children: []Node{paragraph(say("c"))}}}}}},
		}}}},
		{"quote, code and rule", "> a\n\n```sh\n$ b <c>\n\n$ d\n```\n\n    e\n\n***\n", []Node{
			{Kind: Quote, Children: []Node{paragraph(say("a"))}}, {Kind: Code, Text: "$ b <c>\n\n$ d"}, {Kind: Code, Text: "e"}, {Kind: Rule},
		}},
		{"table", "a | b\n--|--\nc<br>d | `e\\|f`\ng\n", []Node{{Kind: Table, Children: []Node{
			{Kind: Row, Children: []Node{{Kind: Cell, Children: []Node{say("a")}}, {Kind: Cell, Children: []Node{say("b")}}}},
			{Kind: Row, Children: []Node{{Kind: Cell, Children: []Node{say("c"), {Kind: Break}, say("d")}}, {Kind: Cell, Children: []Node{{Kind: Span, Text: "e|f"}}}}},
			{Kind: Row, Children: []Node{{Kind: Cell, Children: []Node{say("g")}}, {Kind: Cell}}},
		}}}},
		{"no HTML", "<script>alert(1)</script>\n\na <b onclick=x>c</b> <!-- d -->e\n", []Node{paragraph(say("a c e"))}},
		{"pictures are their text", "![a](https://x.org/a.png) [![b](b.svg)](https://x.org) ![](c.png)", []Node{paragraph(
			say("a "), link("https://x.org", say("b")), say(" "),
		)}},
		{"links", "[a](https://x.org/ä?b=c&d#e) [f](magnet:?xt=urn:btih:00 'title') <me@x.org> https://y.org. www.z.org [g][h]\n\n[h]: HTTP://h.org", []Node{paragraph(
			link("https://x.org/%C3%A4?b=c&d#e", say("a")), say(" "), link("magnet:?xt=urn:btih:00", say("f")), say(" "),
			link("mailto:me@x.org", say("me@x.org")), say(" "), link("https://y.org", say("https://y.org")), say(". "),
			link("http://www.z.org", say("www.z.org")), say(" "), link("http://h.org", say("g")),
		)}},
		{"what is no link", "[a](javascript:alert%281%29) [b](docs/b.md) [c](#d) [e](//x.org) [f](data:text/html,x) [g](JavaScript&colon;h) [i](https:///x) <ftp://j.org>", []Node{
			paragraph(say("a b c e f g i ftp://j.org")),
		}},
		{"what has no kind of its own stays as it is", "- [x] ~~a~~\n", []Node{{Kind: List, Children: []Node{{Kind: Item, Children: []Node{paragraph(say("[x] ~~a~~"))}}}}}},
	} {
		if diff := cmp.Diff(c.want, Parse(c.document)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
		check(t, c.name, c.document)
	}
}

func TestJSON(t *testing.T) {
	t.Parallel()
	got, err := json.Marshal(Parse("1. [a](https://x.org)"))
	want := `[{"kind":"list","level":1,"ordered":true,"children":[{"kind":"item","children":[{"kind":"paragraph","children":[{"kind":"link","link":"https://x.org","children":[{"kind":"text","text":"a"}]}]}]}]}]`
	if err != nil || string(got) != want {
		t.Errorf("%s (%v), want %s", got, err, want)
	}
}

// check holds for every document: the tree says nothing that the document does not, in its
// order, leads nowhere but by the schemes allowed, and is within its bounds.
func check(t *testing.T, name, document string) {
	t.Helper()
	nodes, size, deepest := 0, 0, 0
	var said strings.Builder
	var walk func(of []Node, depth int)
	walk = func(of []Node, depth int) {
		deepest = max(deepest, depth)
		for _, n := range of {
			nodes++
			size += len(n.Text) + len(n.Link)
			said.WriteString(n.Text)
			if u, err := url.Parse(n.Link); n.Kind == Link && (err != nil || !slices.Contains(Schemes, u.Scheme)) || n.Kind != Link && n.Link != "" {
				t.Errorf("%s: a link to %q in %s", name, n.Link, n.Kind)
			}
			walk(n.Children, depth+1)
		}
	}
	walk(Parse(document), 0)
	if nodes > MaxNodes || size > MaxText || deepest > MaxDepth+1 {
		t.Errorf("%s: %d nodes with %d bytes, %d deep", name, nodes, size, deepest)
	}
	if rest, ok := within(said.String(), document); !ok && !strings.Contains(document, "&") { // which may mean another character
		t.Errorf("%s: the document does not say %.100q", name, rest)
	}
}

// within looks for the characters of a text in another one, in their order.
func within(s, of string) (rest string, ok bool) {
	left := []rune(of)
	for i, r := range s {
		if unicode.IsSpace(r) {
			continue
		}
		at := slices.Index(left, r)
		if at < 0 {
			return s[i:], false
		}
		left = left[at+1:]
	}
	return "", true
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{
		"# a\n\n*b* **c** `d` [e](https://f.org \"g\") ![h](i)\n", "|a|b|\n|-|-|\n|c|`d\\|e`|\n", "- a\n  1. b\n\n> c\n", "<a href='b'>c</a> <https://d.org> &lt; &#60;",
		"[a]: javascript:b\n[a] [c](java\tscript:d) [e](\x01http://f)", "```\na\n", "a\r\nb\x00\xff",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, document string) { check(t, "it", document) })
}
