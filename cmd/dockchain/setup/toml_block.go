package setup

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// Marker comments around the lines that setup adds to a file.
const (
	blockBegin = hoststoml.BlockBegin
	blockEnd   = hoststoml.BlockEnd
)

// tomlBlock is an editor that inserts a marked block of lines into a TOML file.
type tomlBlock struct {
	// lines is the TOML text to insert.
	lines string
	// skip, if set, reports whether the document needs no change. An error aborts the edit.
	skip func(doc map[string]any) (bool, error)
	// satisfied, if set, reports whether the edited document has the intended settings.
	satisfied func(doc map[string]any) bool
	// position, if set, returns the byte offset for the block. The default is the end of the file.
	position func(o tomlfile.Outline) int
}

func (b tomlBlock) add(text []byte) ([]byte, error) {
	doc, err := parseTOML(text)
	if err != nil {
		return nil, err
	}
	if b.skip != nil {
		if skip, err := b.skip(doc); skip || err != nil {
			return text, err
		}
	}
	text = bytes.TrimPrefix(text, byteOrderMark) // containerd 2.x ignores files with a BOM
	at := len(text)
	if b.position != nil {
		o, err := tomlfile.ParseOutline(text)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
		at = b.position(o)
	}
	after := insertBlock(text, at, b.lines)
	return after, b.checkAdditive(doc, after)
}

func wrapInMarkers(lines string) string { return blockBegin + "\n" + lines + blockEnd + "\n" }

// insertBlock inserts lines between marker comments at offset at, starting a new line if needed.
func insertBlock(text []byte, at int, lines string) []byte {
	if at > 0 && text[at-1] != '\n' {
		lines = "\n" + wrapInMarkers(lines)
	} else {
		lines = wrapInMarkers(lines)
	}
	return slices.Concat(text[:at], []byte(lines), text[at:])
}

// checkAdditive verifies that after keeps every setting of before, and has the intended new settings.
func (b tomlBlock) checkAdditive(before map[string]any, after []byte) error {
	doc, err := parseTOML(after)
	if err != nil {
		return err
	}
	if !isSubset(before, doc) || (b.satisfied != nil && !b.satisfied(doc)) {
		return fmt.Errorf("%w: %q does not fit into it", ErrUnreadable, b.lines)
	}
	return nil
}

// isSubset reports whether the decoded TOML value b contains everything in a. A list in a must be a prefix of its
// counterpart.
func isSubset(a, b any) bool {
	if a, ok := a.(map[string]any); ok {
		b, ok := b.(map[string]any)
		for key, value := range a {
			if !ok || !isSubset(value, b[key]) {
				return false
			}
		}
		return ok
	}
	if a, ok := a.([]any); ok {
		b, ok := b.([]any)
		return ok && len(a) <= len(b) && reflect.DeepEqual(a, b[:len(a)])
	}
	return reflect.DeepEqual(a, b)
}

func (b tomlBlock) remove(text, before []byte) ([]byte, error) {
	lines := splitLines(text)
	trimmed := make([]string, len(lines))
	for i, l := range lines {
		trimmed[i] = strings.TrimSpace(l)
	}
	begin, end := slices.Index(trimmed, blockBegin), slices.Index(trimmed, blockEnd)
	switch {
	case begin < 0 && end < 0:
		return uncommentDisabled(text), nil // no blocks are left
	case begin < 0, end < begin:
		return nil, fmt.Errorf("%w: one of the lines %q and %q is missing", ErrUnreadable, blockBegin, blockEnd)
	}
	return b.remove([]byte(strings.Join(slices.Delete(lines, begin, end+1), "")), before)
}

func splitLines(text []byte) []string {
	var out []string
	for l := range strings.Lines(string(text)) {
		out = append(out, l)
	}
	return out
}

func parseTOML(text []byte) (map[string]any, error) {
	if err := checkUTF8(text); err != nil {
		return nil, err
	}
	doc, _, err := tomlfile.Read(string(bytes.TrimPrefix(text, byteOrderMark)))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return doc, nil
}

// lookup returns the value at path in a decoded TOML document, or nil.
func lookup(doc any, path ...string) any {
	for _, key := range path {
		m, ok := doc.(map[string]any)
		if !ok {
			return nil
		}
		doc = m[key]
	}
	return doc
}

// stringList returns the string elements of a decoded TOML list.
func stringList(v any) []string {
	list, _ := v.([]any)
	var out []string
	for _, x := range list {
		if s, ok := x.(string); ok {
			out = append(out, s)
		}
	}
	return out
}

func keysOf(v any) []string {
	m, _ := v.(map[string]any)
	return slices.Sorted(maps.Keys(m))
}
