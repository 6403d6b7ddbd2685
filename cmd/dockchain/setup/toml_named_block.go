package setup

import (
	"bytes"
	"fmt"
	"slices"
)

// Markers of the blocks that early starts add to containerd's config.toml.
const (
	proxyBlock   = "# dockchain snapshotter"
	handlerBlock = "# dockchain runtime handler"
	differBlock  = "# dockchain differ"
)

// markedHeader begins a file that a block has created. It goes with the last block, whichever that is.
const markedHeader = "version = 2 # added by dockchain\n"

// namedBlock is an editor that appends tables to containerd's config.toml. Each block has its own marker, so that
// several setups can edit the file and be undone in any order.
type namedBlock struct {
	marker string
	tables func(doc map[string]any) (string, error) // returns the tables that doc lacks
}

func (b namedBlock) added() []string { return []string{b.marker} }

func (b namedBlock) add(text []byte) ([]byte, error) {
	doc, err := parseTOML(text)
	if err != nil {
		return nil, err
	}
	after := slices.Clone(bytes.TrimPrefix(text, byteOrderMark))
	if len(after) > 0 && !bytes.HasSuffix(after, []byte("\n")) {
		after = append(after, '\n')
	}
	if len(doc) == 0 {
		after = append(after, markedHeader...)
	}
	lines, err := b.tables(doc)
	if err != nil {
		return nil, err
	}
	after = append(after, formatBlock(b.marker, lines)...)
	return after, tomlBlock{lines: lines}.checkAdditive(doc, after)
}

func formatBlock(marker, lines string) []byte {
	return fmt.Appendf(nil, "%s: begin\n%s%[1]s: end\n", marker, lines)
}

func (b namedBlock) remove(text, before []byte) ([]byte, error) {
	head, rest, ok := bytes.Cut(text, []byte(b.marker+": begin"))
	if !ok {
		return text, nil
	}
	_, rest, ok = bytes.Cut(rest, []byte(b.marker+": end"))
	if !ok {
		return nil, fmt.Errorf("%w: the line %q is missing", ErrUnreadable, b.marker+": end")
	}
	_, tail, _ := bytes.Cut(rest, []byte("\n"))
	left := slices.Concat(head, tail)
	if doc, _ := parseTOML(left); len(doc) == 1 {
		left = bytes.Replace(left, []byte(markedHeader), nil, 1)
	}
	if len(left) == 0 && len(before) > 0 { // the backup has only another block
		return nil, nil
	}
	return withoutVersion(string(left), before), validateTOML(left) // earlier versions did not mark the header
}
