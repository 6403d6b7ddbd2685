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
)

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
		after = append(after, configHeader...)
	}
	lines, err := b.tables(doc)
	if err != nil {
		return nil, err
	}
	after = fmt.Appendf(after, "%s: begin\n%s%[1]s: end\n", b.marker, lines)
	return after, tomlBlock{lines: lines}.checkAdditive(doc, after)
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
	return withoutVersion(string(left), before), validateTOML(left)
}
