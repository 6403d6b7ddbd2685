package tiles

import (
	"fmt"
	"strconv"
	"strings"
)

const (
	maxLevel = 63
	maxIndex = 1 << 40 // largest tile index; more than any log needs
)

// Path names a tile or an entry bundle.
type Path struct {
	Entries bool   // names an entry bundle; Level is then 0
	Level   int    // the tile's level in the Merkle tree; level 0 holds the entries' hashes
	N       uint64 // the tile's position within its level, counted from 0
	Width   int    // number of hashes or entries; 256 in a full tile
}

// String returns the path relative to the log's URL prefix.
func (p Path) String() string {
	var b strings.Builder
	b.WriteString("tile/")
	if p.Entries {
		b.WriteString("entries")
	} else {
		b.WriteString(strconv.Itoa(p.Level))
	}
	b.WriteString(formatIndex(p.N))
	if p.Width != fullWidth {
		fmt.Fprintf(&b, ".p/%d", p.Width)
	}
	return b.String()
}

// formatIndex writes 1234067 as /x001/x234/067.
func formatIndex(n uint64) string {
	out := fmt.Sprintf("/%03d", n%1000)
	for n /= 1000; n > 0; n /= 1000 {
		out = fmt.Sprintf("/x%03d", n%1000) + out
	}
	return out
}

// ParsePath parses the path of a tile or entry bundle, in the form that [Path.String] returns.
func ParsePath(s string) (Path, error) {
	p, ok := parsePath(s)
	if !ok || p.String() != s {
		return Path{}, ErrBadPath
	}
	return p, nil
}

// parsePath parses a tile path without checking that it is canonical.
func parsePath(s string) (Path, bool) {
	p := Path{Width: fullWidth}
	rest, ok := strings.CutPrefix(s, "tile/")
	if !ok || len(s) > 100 {
		return p, false
	}
	level, rest, ok := strings.Cut(rest, "/")
	if !ok {
		return p, false
	}
	if p.Entries = level == "entries"; !p.Entries {
		l, err := strconv.Atoi(level)
		if err != nil || l < 0 || l > maxLevel {
			return p, false
		}
		p.Level = l
	}
	if digits, width, partial := strings.Cut(rest, ".p/"); partial {
		w, err := strconv.Atoi(width)
		if err != nil || w < 1 || w >= fullWidth {
			return p, false
		}
		p.Width, rest = w, digits
	}
	for part := range strings.SplitSeq(rest, "/") {
		n, err := strconv.ParseUint(strings.TrimPrefix(part, "x"), 10, 10)
		if err != nil || n > 999 || p.N > maxIndex/1000 {
			return p, false
		}
		p.N = p.N*1000 + n
	}
	return p, true
}

// widthAt returns the width of tile n at level in a log of size entries, or 0 if the tile does not exist.
func widthAt(level int, n, size uint64) int {
	if level*height >= 64 {
		return 0
	}
	have := size >> (level * height)
	if first := n * fullWidth; n <= maxIndex && have > first {
		return int(min(have-first, fullWidth))
	}
	return 0
}
