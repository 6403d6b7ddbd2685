package tomlfile

import (
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// A statement is a table header or a key-value pair, with its position in the text.
type statement struct {
	table, key []string // key is relative to table, and nil for a header
	first, end int      // the statement occupies lines[first:end]

	prefix, suffix string   // text before and after the value, on its first and last line
	comments       []string // comments inside the value
	inline         bool     // the value is an inline table
	members        []string // source of each key-value pair of an inline table
}

func (s statement) path() []string { return slices.Concat(s.table, s.key) }

// parseStatements returns the statements of valid TOML text, in order.
func parseStatements(text string) ([]statement, error) {
	p := unstable.Parser{KeepComments: true}
	p.Reset([]byte(text))
	var all []statement
	var table []string
	line, counted := 0, 0
	lineAt := func(offset int) int { // offsets only grow
		line, counted = line+strings.Count(text[counted:offset], "\n"), offset
		return line
	}
	for p.NextExpression() {
		e := p.Expression()
		if e.Kind == unstable.Comment {
			continue
		}
		key, keyEnd := keyOf(e)
		s := statement{first: lineAt(keyEnd)}
		if e.Kind != unstable.KeyValue {
			table, s.table, s.end = key, key, s.first+1
			all = append(all, s)
			continue
		}
		start, end := len(text)-len(strings.TrimLeft(text[keyEnd:], "= \t")), int(e.Raw.Offset+e.Raw.Length)
		s.table, s.key, s.end = table, key, lineAt(end)+1
		s.prefix = text[strings.LastIndexByte(text[:start], '\n')+1 : start]
		s.suffix, _, _ = strings.Cut(text[end:], "\n")
		s.comments, s.inline = commentsIn(e.Value()), e.Value().Kind == unstable.InlineTable
		for it := e.Value().Children(); s.inline && it.Next(); {
			if it.Node().Kind == unstable.KeyValue {
				s.members = append(s.members, string(p.Raw(it.Node().Raw)))
			}
		}
		all = append(all, s)
	}
	return all, p.Error()
}

// keyOf returns the parts of the dotted key of e, and the offset at which the key ends.
func keyOf(e *unstable.Node) (key []string, end int) {
	for it := e.Key(); it.Next(); {
		n := it.Node()
		key, end = append(key, string(n.Data)), int(n.Raw.Offset+n.Raw.Length)
	}
	return key, end
}

func commentsIn(n *unstable.Node) (comments []string) {
	if n.Kind == unstable.Comment {
		comments = append(comments, string(n.Data))
	}
	for it := n.Children(); it.Next(); {
		comments = append(comments, commentsIn(it.Node())...)
	}
	return comments
}
