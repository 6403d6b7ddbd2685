package setup

import (
	"bytes"
	"slices"

	"github.com/pelletier/go-toml/v2/unstable"
)

// tomlOutline holds the byte offsets of the headings and values in a TOML text, so that edits can preserve all other
// bytes.
type tomlOutline struct {
	text     []byte
	headings []tomlEntry
	values   []tomlEntry // all key/value pairs; an inline table's members follow the table
}

// tomlEntry is a heading, or a key with its value.
type tomlEntry struct {
	path []string // components of the full key, from the root of the document
	keys []span   // byte range of each part of the key as written; these parts are the end of path
	tomlValue
}

type tomlValue struct {
	span
	inline bool // the value is an inline table
	empty  bool // true if the value is {}, "" or ''
}

func parseOutline(text []byte) (tomlOutline, error) {
	text = bytes.TrimPrefix(text, byteOrderMark)
	o := tomlOutline{text: text}
	p := unstable.Parser{}
	p.Reset(text)
	var table []string
	for p.NextExpression() {
		switch e := p.Expression(); e.Kind {
		case unstable.Table, unstable.ArrayTable:
			h := keysAt(nil, e)
			table = h.path
			o.headings = append(o.headings, h)
		case unstable.KeyValue:
			o.addValue(table, e)
		}
	}
	return o, p.Error()
}

func keysAt(table []string, n *unstable.Node) tomlEntry {
	at := tomlEntry{path: slices.Clone(table)}
	for it := n.Key(); it.Next(); {
		k := it.Node()
		at.path = append(at.path, string(k.Data))
		at.keys = append(at.keys, spanOf(k.Raw))
	}
	return at
}

func spanOf(r unstable.Range) span { return span{int(r.Offset), int(r.Offset + r.Length)} }

func (o *tomlOutline) addValue(table []string, n *unstable.Node) {
	at, v := keysAt(table, n), n.Value()
	at.tomlValue = tomlValue{span: spanOf(v.Raw), inline: v.Kind == unstable.InlineTable}
	at.empty = (v.Kind == unstable.String && len(v.Data) == 0) || (at.inline && v.Child() == nil)
	o.values = append(o.values, at)
	if at.inline {
		for it := v.Children(); it.Next(); {
			o.addValue(at.path, it.Node())
		}
	}
}

// heading returns the table heading [path].
func (o tomlOutline) heading(path []string) (tomlEntry, bool) {
	return findEntry(o.headings, func(p tomlEntry) bool { return slices.Equal(p.path, path) })
}

// valueOf returns the key/value entry at path.
func (o tomlOutline) valueOf(path []string) (tomlEntry, bool) {
	return findEntry(o.values, func(p tomlEntry) bool { return slices.Equal(p.path, path) })
}

// dotted returns an entry whose dotted key implicitly defines the table path, as a.b = 1 defines a. The span is the
// part of the key that names the table.
func (o tomlOutline) dotted(path []string) (tomlEntry, span, bool) {
	for _, p := range o.values {
		above := len(p.path) - len(p.keys)
		if above < len(path) && len(path) < len(p.path) && slices.Equal(p.path[:len(path)], path) {
			return p, span{p.keys[0].from, p.keys[len(path)-above-1].to}, true
		}
	}
	return tomlEntry{}, span{}, false
}

func findEntry(all []tomlEntry, is func(tomlEntry) bool) (tomlEntry, bool) {
	i := slices.IndexFunc(all, is)
	if i < 0 {
		return tomlEntry{}, false
	}
	return all[i], true
}

// listStart returns the offset after the opening bracket of an entry whose value is a list.
func (o tomlOutline) listStart(list tomlEntry) int {
	at := list.keys[len(list.keys)-1].to
	return at + bytes.IndexByte(o.text[at:], '[') + 1
}

// lineStart returns the offset of the start of the line that contains byte offset i.
func (o tomlOutline) lineStart(i int) int { return bytes.LastIndexByte(o.text[:i], '\n') + 1 }

func (o tomlOutline) lineEnd(i int) int {
	if n := bytes.IndexByte(o.text[i:], '\n'); n >= 0 {
		return i + n + 1
	}
	return len(o.text)
}
