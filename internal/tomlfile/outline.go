package tomlfile

import (
	"bytes"
	"slices"

	"github.com/pelletier/go-toml/v2/unstable"
)

// An Outline holds the positions of the headings and values in a TOML text.
type Outline struct {
	Text    []byte
	Entries []Entry // in the order of the text; an inline table's members follow the table
}

// A Span is a range of bytes in a text.
type Span struct{ From, To int }

// An Entry is a heading, or a key with its value.
type Entry struct {
	Path  []string // the full key, from the root of the document
	Keys  []Span   // each part of the key as it is written; these parts are the end of Path
	Value Span     // empty for a heading, at the end of its key

	IsHeading bool
	IsInline  bool // the value is an inline table
	IsEmpty   bool // the value is {}, "" or ''

	line     int      // counts from 1
	isArray  bool     // the heading is [[Path]]
	isMember bool     // the entry is inside an inline table
	members  []string // the source of each member of an inline table
	comments string   // the comments inside the value, each on its own line
}

// ParseOutline returns the outline of text, without its byte order mark.
func ParseOutline(text []byte) (Outline, error) {
	o := Outline{Text: bytes.TrimPrefix(text, []byte("\ufeff"))}
	p := unstable.Parser{KeepComments: true}
	var table []string
	for p.Reset(o.Text); p.NextExpression(); {
		switch n := p.Expression(); n.Kind {
		case unstable.Table, unstable.ArrayTable:
			e := o.newEntry(nil, n)
			e.IsHeading, e.isArray = true, n.Kind == unstable.ArrayTable
			o.Entries = append(o.Entries, e)
			table = e.Path
		case unstable.KeyValue:
			o.addValue(table, n, false)
		}
	}
	return o, p.Error()
}

// newEntry returns the entry for the key of n, which comes after all entries of o.
func (o Outline) newEntry(table []string, n *unstable.Node) Entry {
	e := Entry{Path: slices.Clone(table)}
	for it := n.Key(); it.Next(); {
		key := spanOf(it.Node())
		e.Path, e.Keys = append(e.Path, string(it.Node().Data)), append(e.Keys, key)
		e.Value = Span{key.To, key.To}
	}
	line, from := 1, 0
	if n := len(o.Entries); n > 0 {
		line, from = o.Entries[n-1].line, o.Entries[n-1].Keys[0].From
	}
	e.line = line + bytes.Count(o.Text[from:e.Keys[0].From], []byte("\n"))
	return e
}

func spanOf(n *unstable.Node) Span { return Span{int(n.Raw.Offset), int(n.Raw.Offset + n.Raw.Length)} }

func (o *Outline) addValue(table []string, n *unstable.Node, isMember bool) {
	e, v := o.newEntry(table, n), n.Value()
	e.Value = Span{len(o.Text) - len(bytes.TrimLeft(o.Text[e.Value.To:], "= \t")), spanOf(n).To}
	e.IsInline = v.Kind == unstable.InlineTable
	e.isMember = isMember
	e.comments = commentsIn(v)
	var members []*unstable.Node
	for it := v.Children(); e.IsInline && it.Next(); {
		if m := it.Node(); m.Kind == unstable.KeyValue {
			members = append(members, m)
			e.members = append(e.members, string(o.Text[spanOf(m).From:spanOf(m).To]))
		}
	}
	e.IsEmpty = (v.Kind == unstable.String && len(v.Data) == 0) || (e.IsInline && members == nil)
	o.Entries = append(o.Entries, e)
	for _, m := range members {
		o.addValue(e.Path, m, true)
	}
}

func commentsIn(n *unstable.Node) string {
	if n.Kind == unstable.Comment {
		return string(n.Data) + "\n"
	}
	var comments []byte
	for it := n.Children(); it.Next(); {
		comments = append(comments, commentsIn(it.Node())...)
	}
	return string(comments)
}

// Find returns the first entry that matches.
func (o Outline) Find(matches func(Entry) bool) (Entry, bool) {
	if i := slices.IndexFunc(o.Entries, matches); i >= 0 {
		return o.Entries[i], true
	}
	return Entry{}, false
}

// Heading returns the heading [path].
func (o Outline) Heading(path []string) (Entry, bool) {
	return o.Find(func(e Entry) bool { return e.IsHeading && slices.Equal(e.Path, path) })
}

// Value returns the key at path, with its value.
func (o Outline) Value(path []string) (Entry, bool) {
	return o.Find(func(e Entry) bool { return !e.IsHeading && slices.Equal(e.Path, path) })
}

// LinesOf returns the whole lines that e occupies, with the last one's line break.
func (o Outline) LinesOf(e Entry) Span {
	lines := Span{bytes.LastIndexByte(o.Text[:e.Keys[0].From], '\n') + 1, len(o.Text)}
	if n := bytes.IndexByte(o.Text[e.Value.To:], '\n'); n >= 0 {
		lines.To = e.Value.To + n + 1
	}
	return lines
}

// Table returns the path of the heading or the inline table that e is written in. For a heading, that is its own.
func (e Entry) Table() []string {
	if e.IsHeading {
		return e.Path
	}
	return e.Path[:len(e.Path)-len(e.Keys)]
}
