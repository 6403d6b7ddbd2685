package guests

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/dockchains/dockchain/internal/markdown"
)

// toHTML renders a parsed README. The result is safe: it generates all markup itself, escapes text and links, and
// package markdown allows only harmless URL schemes. Links are marked nofollow unless isOwn says that the image is by
// this node's author.
func toHTML(nodes []markdown.Node, isOwn bool) template.HTML {
	w := readmeWriter{rel: "nofollow ugc noopener"}
	if isOwn {
		w.rel = "noopener"
	}
	w.nodes(nodes, "td")
	return template.HTML(w.String()) //nolint:gosec // see above
}

type readmeWriter struct {
	strings.Builder
	rel string
}

// nodes renders a list of nodes. cell is the HTML element for table cells, "td" or "th".
func (w *readmeWriter) nodes(all []markdown.Node, cell string) {
	for _, n := range all {
		element, attributes := w.elementOf(n, cell)
		if element != "" {
			fmt.Fprintf(w, "<%s%s>", element, attributes)
		}
		w.WriteString(template.HTMLEscapeString(n.Text))
		if n.Kind == markdown.Table && len(n.Children) > 0 {
			w.nodes(n.Children[:1], "th")
			w.nodes(n.Children[1:], "td")
		} else {
			w.nodes(n.Children, cell)
		}
		if element != "" && element != "br" && element != "hr" {
			fmt.Fprintf(w, "</%s>", element)
		}
	}
}

func (w *readmeWriter) elementOf(n markdown.Node, cell string) (element, attributes string) {
	switch n.Kind {
	case markdown.Heading: // one level below the page's heading
		return fmt.Sprint("h", min(max(n.Level, 1)+1, 6)), ""
	case markdown.List:
		if n.Ordered {
			return "ol", fmt.Sprintf(` start="%d"`, n.Level)
		}
		return "ul", ""
	case markdown.Link:
		return "a", fmt.Sprintf(` href="%[1]s" title="%[1]s" rel="%s"`, template.HTMLEscapeString(n.Link), w.rel)
	case markdown.Cell:
		return cell, ""
	}
	return plainElements[n.Kind], ""
}

var plainElements = map[string]string{
	markdown.Paragraph: "p", markdown.Item: "li", markdown.Quote: "blockquote", markdown.Code: "pre", markdown.Rule: "hr", markdown.Table: "table",
	markdown.Row: "tr", markdown.Strong: "strong", markdown.Emphasis: "em", markdown.Span: "code", markdown.Break: "br",
}
