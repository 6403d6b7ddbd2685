package setup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// jsonContainer holds the byte offsets of a JSON object or array and of its elements.
type jsonContainer struct {
	open, close int // offsets of the brackets
	elements    []jsonElement
}

type jsonElement struct {
	span
	key   string // name of an object member; empty for an array element
	value span
}

type span struct{ from, to int }

func (l jsonContainer) find(key string) (jsonElement, bool) {
	for _, p := range l.elements {
		if p.key == key {
			return p, true
		}
	}
	return jsonElement{}, false
}

// index returns the position of url among the elements of l, a JSON array within text. A trailing slash is ignored.
func (l jsonContainer) index(text []byte, url string) int {
	return slices.IndexFunc(l.elements, func(p jsonElement) bool {
		var v string
		return json.Unmarshal(text[p.from:p.to], &v) == nil && strings.TrimSuffix(v, "/") == url
	})
}

// insertFirst returns text with p inserted as the container's first element, copying the existing indentation.
func (l jsonContainer) insertFirst(text []byte, p string) []byte {
	space, comma := "", ""
	switch {
	case len(l.elements) > 0:
		if space, comma = string(text[l.open+1:l.elements[0].from]), ","; space == "" {
			comma = ", "
		}
	case text[l.open] == '{':
		space, comma = "\n  ", "\n"
	}
	return slices.Concat(text[:l.open+1], []byte(space+p+comma), text[l.open+1:])
}

// remove returns text without element i and its separating comma.
func (l jsonContainer) remove(text []byte, i int) []byte {
	from, to := l.open+1, l.elements[i].to
	switch {
	case i > 0:
		from = l.elements[i-1].to
	case len(l.elements) > 1:
		if to += bytes.IndexByte(text[to:], ',') + 1; l.elements[i].from == l.open+1 && text[to] == ' ' {
			to++ // the space that insertFirst added
		}
	}
	return slices.Concat(text[:from], text[to:])
}

// scanObject finds the members of a text that is one JSON object.
func scanObject(text []byte) (jsonContainer, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	l, err := scanElements(d, text, '{')
	if err != nil {
		return jsonContainer{}, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return jsonContainer{}, errors.New("there is more text after the JSON object")
	}
	seen := map[string]bool{}
	for _, p := range l.elements {
		if seen[p.key] {
			return jsonContainer{}, fmt.Errorf("it has %q twice", p.key)
		}
		seen[p.key] = true
	}
	return l, nil
}

// scanArray locates the elements of the JSON string array at the given span of text.
func scanArray(text []byte, at span) (jsonContainer, error) {
	l, err := scanElements(json.NewDecoder(bytes.NewReader(text[at.from:at.to])), text[at.from:at.to], '[')
	if err != nil {
		return jsonContainer{}, err
	}
	l.open, l.close = l.open+at.from, l.close+at.from
	for i := range l.elements {
		p := &l.elements[i]
		p.from, p.to = p.from+at.from, p.to+at.from
		if text[p.from] != '"' {
			return jsonContainer{}, errors.New("it is not a list of strings")
		}
	}
	return l, nil
}

func scanElements(d *json.Decoder, text []byte, bracket json.Delim) (jsonContainer, error) {
	t, err := d.Token()
	if err != nil {
		return jsonContainer{}, err
	}
	if t != bracket {
		return jsonContainer{}, fmt.Errorf("%s is missing", bracket)
	}
	l := jsonContainer{open: int(d.InputOffset()) - 1}
	for d.More() {
		var p jsonElement
		if bracket == '{' {
			begin := int(d.InputOffset())
			key, err := d.Token()
			if err != nil {
				return jsonContainer{}, err
			}
			p.key, _ = key.(string)
			p.from = begin + bytes.IndexByte(text[begin:], '"')
		}
		var raw json.RawMessage
		if err := d.Decode(&raw); err != nil {
			return jsonContainer{}, err
		}
		p.to = int(d.InputOffset())
		p.value = span{p.to - len(raw), p.to}
		if bracket == '[' {
			p.from = p.value.from
		}
		l.elements = append(l.elements, p)
	}
	if _, err := d.Token(); err != nil {
		return jsonContainer{}, err
	}
	l.close = int(d.InputOffset()) - 1
	return l, nil
}
