package main

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/amounts"
)

// A table at a terminal fits its width: columns leave while it is too wide, the least important
// first, and then the last one is cut. Pipes, files and -o wide get all of it.

// nameTitles are those of columns with names. The first of them in a table stays and is never cut.
func nameTitles() []string {
	return []string{"IMAGE", "NAME", "REPOSITORY", "REGISTRY", "PEER", "PEERS", "WHO", "AUTHOR", "WITNESS", "TAG"}
}

// leaving are the titles of all other columns, in the order in which they leave.
func leaving() []string {
	return []string{
		"DIGEST", "ID", "VERSION", "CLIENT", "AGENT", "ORIGIN", "ACTORS", "CONNECTIONS", "NEIGHBOURS", "PLATFORMS", "STARTED", "ENTRY", "ENDPOINT",
		"RELEASE", "TOOK", "SECONDS", "FROM IT", "OTHER PEERS", "SCORE", "CONNECTED", "SENT", "RECEIVED", "ASKED", "DISK", "REGISTRY", "PEERS", "RATE", "STARS",
		"FOUR WEEKS FROM", "LAST PUSH", "LAST", "HOLDERS", "ADDRESS", "FOLLOWED", "SINCE", "LATENCY", "PLATFORM", "SIGNED IN", "RUNNING", "NOW", "USED", "HOST",
		"WAITING", "ENDS", "NAMES", "MORE", "HERE", "KEY", "BYTES", "SIZE", "PUSHED", "LAST PULL", "PUSHES", "DAYS", "PUBLISHES", "TAGS", "AUTHOR", "CONTAINER",
		"ROAD", "WHEN", "TIME", "COSIGNED", "COUNTS", "AGE", "KIND", "DAY", "WHAT", "TYPE", "IMAGE", "SAVED", "PULLS LEFT", "MEMBER", "PULLS", "BAD", "DOWNLOAD LIMIT", "UPLOAD LIMIT",
		"STANDING", "ANSWER", "DOCKER", "STATE", "NOTE", "BECAUSE", "ABOUT", "DESCRIPTION", "WHY",
	}
}

const (
	gap       = 2  // columns of the terminal between those of a table
	leastText = 16 // to which the last column of a table may be cut
)

// table is one for a terminal.
type table struct {
	width   int
	titles  []string
	rows    [][]string
	further bool // without titles
	name    int  // the column with names, -1: none
	widths  []int
	right   []bool // columns of figures
}

func (u *ui) newTable(v view, width int) *table {
	t := &table{width: width, further: v.further, titles: slices.Clone(v.header)}
	t.name = slices.IndexFunc(v.header, func(title string) bool { return slices.Contains(nameTitles(), title) })
	for _, row := range v.rows {
		cells := make([]string, len(t.titles))
		for i := range min(len(row), len(cells)) {
			cells[i] = clean(u.short(row[i]))
		}
		t.rows = append(t.rows, cells)
	}
	t.measure()
	t.fit()
	return t
}

// figure is a number, a size, a rate or a time that something took.
var figure = regexp.MustCompile(`^-?[\d.,]+( ([kMGTPE]?B(/s)?|µs|ms|s|min|h|days))?$|^[\d.]+%$`)

func (t *table) measure() {
	t.widths, t.right = make([]int, len(t.titles)), make([]bool, len(t.titles))
	for i, title := range t.titles {
		t.widths[i] = columns(title)
		figures := 0
		for _, row := range t.rows {
			t.widths[i] = max(t.widths[i], columns(row[i]))
			switch {
			case figure.MatchString(row[i]):
				figures++
			case row[i] != "" && row[i] != "-" && row[i] != "none":
				figures -= len(t.rows)
			}
		}
		t.right[i] = figures > 0 && i != t.name
	}
}

// fit lets columns leave, and cuts the last one. A name that is longer than half the terminal has a
// line of its own, so that the others keep their columns.
func (t *table) fit() {
	if t.least(true) <= t.width {
		t.cutLast()
		return
	}
	if t.name >= 0 {
		t.widths[t.name] = min(t.widths[t.name], t.width/2)
	}
	for _, title := range leaving() {
		for i := len(t.titles) - 1; i >= 0 && t.least(false) > t.width; i-- {
			if t.titles[i] == title && i != t.name {
				t.remove(i)
			}
		}
	}
	t.cutLast()
}

// least is how wide the table is with its last column cut. whole: only where no word is lost by that.
func (t *table) least(whole bool) int {
	sum := gap * (len(t.widths) - 1)
	for i, w := range t.widths {
		if i == len(t.widths)-1 && t.canCut(i) && !whole {
			w = min(w, max(leastText, columns(t.titles[i])))
		}
		sum += w
	}
	return sum
}

func (t *table) canCut(i int) bool { return i != t.name && !t.right[i] }

func (t *table) remove(i int) {
	t.titles, t.widths, t.right = slices.Delete(t.titles, i, i+1), slices.Delete(t.widths, i, i+1), slices.Delete(t.right, i, i+1)
	for r := range t.rows {
		t.rows[r] = slices.Delete(t.rows[r], i, i+1)
	}
	if i < t.name {
		t.name--
	}
}

func (t *table) cutLast() {
	last := len(t.widths) - 1
	over := t.least(true) - t.width
	if over <= 0 || !t.canCut(last) {
		return
	}
	t.widths[last] = max(t.widths[last]-over, 1)
	for _, row := range t.rows {
		row[last] = cut(row[last], t.widths[last])
	}
}

// text writes the table, with names and states in colour if it is to be painted.
func (t *table) text(painted bool) string {
	var b strings.Builder
	if !t.further {
		t.line(&b, t.titles, func(int, string) tone { return plainTone })
	}
	for _, row := range t.rows {
		t.line(&b, row, func(i int, cell string) tone {
			switch {
			case !painted:
			case i == t.name:
				return strong
			case t.titles[i] == "STATE":
				return toneOf(cell)
			}
			return plainTone
		})
	}
	return b.String()
}

// line writes a row. If a cell is wider than its column, the next one stands below it.
func (t *table) line(b *strings.Builder, cells []string, toneOf func(int, string) tone) {
	at, start := 0, 0
	for i, cell := range cells {
		wide, begin := columns(cell), start
		start += t.widths[i] + gap
		if wide == 0 {
			continue
		}
		if t.right[i] {
			begin += t.widths[i] - wide
		}
		if wide > t.widths[i] && begin+wide > t.width {
			begin = 0
		}
		if at > 0 && at+gap > begin {
			b.WriteByte('\n')
			at = 0
		}
		if wide > t.width { // several names, between which there is room for a new line
			parts := wrap(cell, t.width)
			cell, wide = strings.Join(parts, "\n"), columns(parts[len(parts)-1])
		}
		b.WriteString(strings.Repeat(" ", begin-at) + paint(toneOf(i, cell), cell))
		at = begin + wide
	}
	b.WriteByte('\n')
}

var (
	authorID    = regexp.MustCompile(`\bbafkrei[a-z2-7]{52}\b`)
	peerID      = regexp.MustCompile(`\b12D3KooW[1-9A-HJ-NP-Za-km-z]{44}\b`)
	wholeDigest = regexp.MustCompile(`\bsha256:[0-9a-f]{64}\b`)
	wholeLink   = regexp.MustCompile(`\b(magnet:\?xt=urn:btih:[0-9a-f]{40})&\S+`)
	closeUnit   = regexp.MustCompile(`(^|[ (])(\d[\d.]*)(µs|ms|s)($|[ ,;:).])`)
	zeroTenths  = regexp.MustCompile(`\b(\d+)\.0 ([kMGT]?B)\b`)
	wholeTime   = regexp.MustCompile(`\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)`)
)

// short writes ids, digests, links, times and sizes of a table for people. Names stay whole.
func (u *ui) short(cell string) string {
	if day, err := time.Parse(time.DateOnly, cell); err == nil {
		return amounts.Day(day, u.now())
	}
	cell = wholeTime.ReplaceAllStringFunc(cell, func(text string) string {
		t, err := time.Parse(time.RFC3339, text)
		if err != nil {
			return text
		}
		return amounts.Ago(t, u.now())
	})
	cell = zeroTenths.ReplaceAllString(closeUnit.ReplaceAllString(cell, "$1$2 $3$4"), "$1 $2") // as nodes write them
	return wholeLink.ReplaceAllString(briefDigest(shortIDs(cell)), "$1")
}

// shortIDs shortens the ids of authors and peers in the middle: bafkreid…wu6y. Names stay whole.
func shortIDs(text string) string {
	text = authorID.ReplaceAllStringFunc(text, cutID)
	return peerID.ReplaceAllStringFunc(text, cutID)
}

// briefDigest keeps as much as tells images apart.
func briefDigest(text string) string {
	return wholeDigest.ReplaceAllStringFunc(text, func(d string) string { return d[:len("sha256:")+12] })
}
