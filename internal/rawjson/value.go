// Package rawjson reads parts of a JSON document without copying it. Package encoding/json copies every RawMessage and
// allocates for every element of an array, so an untrusted document can cost many times its size.
package rawjson

import (
	"bytes"
	"encoding/json"
	"iter"

	"github.com/buger/jsonparser"
)

const whiteSpace = " \t\r\n"

// A Value is valid JSON without surrounding white space, or nil if it is missing. It shares its document's memory.
type Value []byte

// Parse returns the value in document, or nil unless document is one valid JSON value.
func Parse(document []byte) Value {
	if !json.Valid(document) {
		return nil
	}
	return bytes.Trim(document, whiteSpace)
}

// IsArray reports whether v is an array.
func (v Value) IsArray() bool { return v.startsWith('[') }

// IsNull reports whether v is null or missing.
func (v Value) IsNull() bool { return v == nil || v.startsWith('n') }

func (v Value) startsWith(c byte) bool { return len(v) > 0 && v[0] == c }

// Get returns a member of the object v, or nil. As in encoding/json, case is ignored, and the last match counts. Each
// call reads all of v.
func (v Value) Get(name string) (found Value) {
	if !v.startsWith('{') {
		return nil
	}
	for key, rest := next(v[1:]); key != nil; key, rest = next(rest) {
		var member Value
		member, rest = next(rest)
		if bytes.EqualFold(key.Bytes(), []byte(name)) {
			found = member
		}
	}
	return found
}

// Elements returns the elements of v. There are none unless it is an array.
func (v Value) Elements() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if !v.IsArray() {
			return
		}
		for element, rest := next(v[1:]); element != nil; element, rest = next(rest) {
			if !yield(element) {
				return
			}
		}
	}
}

// Bytes returns the content of the string v, or nil if v is no string. The caller must not modify it. It may be invalid
// UTF-8.
func (v Value) Bytes() []byte {
	if !v.startsWith('"') {
		return nil
	}
	if bytes.IndexByte(v, '\\') < 0 {
		return v[1 : len(v)-1]
	}
	var text string
	_ = json.Unmarshal(v, &text) // v is a valid string
	return []byte(text)
}

// Text is like [Value.Bytes], but returns a copy.
func (v Value) Text() string { return string(v.Bytes()) }

// next returns the next key or value in the rest of a valid object or array, or nil at its end.
func next(text []byte) (v Value, rest []byte) {
	text = bytes.TrimLeft(text, whiteSpace+",:")
	_, _, end, err := jsonparser.Get(text)
	if err != nil { // a closing bracket
		return nil, nil
	}
	return text[:end:end], text[end:]
}
