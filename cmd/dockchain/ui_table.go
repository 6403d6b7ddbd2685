package main

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

// Tables are fitted to the terminal width by dropping columns, least important first, and then truncating the last
// column. A reason is never dropped or truncated: it moves below its row. Pipes, files and -o wide get the full table.

// nameColumns returns the titles of columns that identify a row. A table's first such column is never dropped or
// truncated.
func nameColumns() []string {
	return []string{"IMAGE", "NAME", "REPOSITORY", "REGISTRY", "PEER", "PEERS", "WHO", "AUTHOR", "WITNESS", "TAG"}
}

// reasonColumns returns the titles of columns that explain a row.
func reasonColumns() []string { return []string{"WHY", "REASON", "BECAUSE", "NOTE"} }

// shortReasons marks the place in columnDropOrder at which even short reasons move below their rows.
const shortReasons = ""

// columnDropOrder returns column titles in the order in which they are dropped from a table that is too wide.
func columnDropOrder() []string {
	return []string{
		"DIGEST", "ID", "VERSION", "CLIENT", "AGENT", "ORIGIN", "ACTORS", "CONNECTIONS", "NEIGHBOURS", "PLATFORMS", "STARTED", "ENTRY", "ENDPOINT",
		"RELEASE", "TOOK", "SECONDS", "FROM IT", "OTHER PEERS", "SCORE", "CONNECTED", "SENT", "RECEIVED", "ASKED", "DISK", "REGISTRY", "PEERS", "RATE", "STARS",
		"FOUR WEEKS FROM", "LAST PUSH", "LAST", "HOLDERS", "ADDRESS", "FOLLOWED", "SINCE", "LATENCY", "PLATFORM", "SIGNED IN", "RUNNING", "NOW", "USED", "HOST",
		"SIGNATURES", "WAITING", "ENDS", "NAMES", shortReasons, "ACCESS", "HERE", "KEY", "BYTES", "SIZE", "PUSHED", "LAST PULL", "PUSHES", "DAYS", "PUBLISHES", "TAGS", "AUTHOR", "CONTAINER",
		"ROAD", "WHEN", "TIME", "COSIGNED", "COUNTS", "AGE", "KIND", "DAY", "WHAT", "TYPE", "IMAGE", "SAVED",
		"PULLS LEFT", "MEMBER", "MEMBERS", "PULLS", "BAD", "DOWNLOAD LIMIT", "UPLOAD LIMIT",
		"STANDING", "ANSWER", "DOCKER", "STATE", "ABOUT", "DESCRIPTION",
	}
}

const (
	columnGap          = 2  // spaces between table columns
	minLastColumnWidth = 16 // narrowest width of a truncated last column
)

// table lays out rows to fit the terminal width.
type table struct {
	width      int
	titles     []string
	rows       [][]string
	noHeader   bool // true to omit the row of column titles
	name       int  // index of the column that identifies each row, or -1
	widths     []int
	alignRight []bool   // per column, true if it is numeric and so aligned right
	reason     string   // title of the column that explains each row, or ""
	below      []string // per row, its reason, once that column has moved below the rows
}

func (u *ui) newTable(v view, width int) *table {
	t := &table{width: width, noHeader: v.noHeader, titles: slices.Clone(v.header), reason: v.reason}
	for _, title := range v.header {
		if slices.Contains(reasonColumns(), title) {
			t.reason = title
		}
	}
	t.name = slices.IndexFunc(v.header, func(title string) bool { return slices.Contains(nameColumns(), title) })
	for _, row := range v.rows {
		cells := make([]string, len(t.titles))
		for i := range min(len(row), len(cells)) {
			cells[i] = sanitize(u.abbreviate(row[i]))
		}
		t.rows = append(t.rows, cells)
	}
	t.measure()
	t.fit(slices.Concat(v.dropFirst, columnDropOrder()))
	return t
}

// numericRegexp matches a number, size, rate, duration or percentage.
var numericRegexp = regexp.MustCompile(`^-?[\d.,]+( ([kMGTPE]?B(/s)?|µs|ms|s|min|h|days))?$|^[\d.]+%$`)

func (t *table) measure() {
	t.widths, t.alignRight = make([]int, len(t.titles)), make([]bool, len(t.titles))
	for i, title := range t.titles {
		t.widths[i] = displayWidth(title)
		figures := 0
		for _, row := range t.rows {
			t.widths[i] = max(t.widths[i], displayWidth(row[i]))
			switch {
			case numericRegexp.MatchString(row[i]):
				figures++
			case row[i] != "" && row[i] != "-" && row[i] != "none":
				figures -= len(t.rows)
			}
		}
		t.alignRight[i] = figures > 0 && i != t.name
	}
}

// fit drops columns and truncates the last one until the table fits. A name wider than half the terminal gets its own
// line, to leave space for the other columns.
func (t *table) fit(dropOrder []string) {
	t.moveReasons(minLastColumnWidth)
	if t.minWidth(true) <= t.width {
		return
	}
	if t.name >= 0 {
		t.widths[t.name] = min(t.widths[t.name], t.width/2)
	}
	for _, title := range dropOrder {
		if title == shortReasons {
			t.moveReasons(0)
		}
		for i := len(t.titles) - 1; i >= 0 && t.minWidth(false) > t.width; i-- {
			if t.titles[i] == title && i != t.name {
				t.remove(i)
			}
		}
	}
	t.truncateLast()
}

// moveReasons moves the reasons below their rows if the table is too wide and their column is wider than limit.
func (t *table) moveReasons(limit int) {
	i := slices.Index(t.titles, t.reason)
	if i < 0 || t.widths[i] <= limit || t.minWidth(true) <= t.width {
		return
	}
	for _, row := range t.rows {
		t.below = append(t.below, row[i])
	}
	t.remove(i)
}

// minWidth returns the table's width with the last column truncated as far as allowed, or untruncated if whole is
// true.
func (t *table) minWidth(whole bool) int {
	sum := columnGap * (len(t.widths) - 1)
	for i, w := range t.widths {
		if i == len(t.widths)-1 && t.canTruncate(i) && !whole {
			w = min(w, max(minLastColumnWidth, displayWidth(t.titles[i])))
		}
		sum += w
	}
	return sum
}

func (t *table) canTruncate(i int) bool { return t.reason == "" && i != t.name && !t.alignRight[i] }

func (t *table) remove(i int) {
	t.titles, t.widths, t.alignRight = slices.Delete(t.titles, i, i+1), slices.Delete(t.widths, i, i+1), slices.Delete(t.alignRight, i, i+1)
	for r := range t.rows {
		t.rows[r] = slices.Delete(t.rows[r], i, i+1)
	}
	if i < t.name {
		t.name--
	}
}

func (t *table) truncateLast() {
	last := len(t.widths) - 1
	over := t.minWidth(true) - t.width
	if over <= 0 || !t.canTruncate(last) {
		return
	}
	t.widths[last] = max(t.widths[last]-over, 1)
	for _, row := range t.rows {
		row[last] = truncateWidth(row[last], t.widths[last])
	}
}

// render returns the table as text. If painted is true, names and states are coloured.
func (t *table) render(painted bool) string {
	var b strings.Builder
	if !t.noHeader {
		t.line(&b, t.titles, func(int, string) tone { return tonePlain })
	}
	for r, row := range t.rows {
		t.line(&b, row, func(i int, cell string) tone {
			switch {
			case !painted:
			case i == t.name:
				return toneBold
			case t.titles[i] == "STATE":
				return toneOf(cell)
			}
			return tonePlain
		})
		if t.below != nil && t.below[r] != "" && t.below[r] != "-" {
			for _, line := range wrap(t.below[r], t.width-columnGap) {
				b.WriteString(strings.Repeat(" ", columnGap) + line + "\n")
			}
		}
	}
	return b.String()
}

// line writes one row. If a cell overflows its column, the row continues on the next line. toneOf returns a cell's
// colour, given its column index and text.
func (t *table) line(b *strings.Builder, cells []string, toneOf func(int, string) tone) {
	at, start := 0, 0
	for i, cell := range cells {
		wide, begin := displayWidth(cell), start
		start += t.widths[i] + columnGap
		if wide == 0 {
			continue
		}
		if t.alignRight[i] {
			begin += t.widths[i] - wide
		}
		if wide > t.widths[i] && begin+wide > t.width {
			begin = 0
		}
		if at > 0 && at+columnGap > begin {
			b.WriteByte('\n')
			at = 0
		}
		if wide > t.width { // wrap a list of names at spaces
			parts := wrap(cell, t.width)
			cell, wide = strings.Join(parts, "\n"), displayWidth(parts[len(parts)-1])
		}
		b.WriteString(strings.Repeat(" ", begin-at) + colourize(toneOf(i, cell), cell))
		at = begin + wide
	}
	b.WriteByte('\n')
}

var (
	authorIDRegexp     = regexp.MustCompile(`\bbafkrei[a-z2-7]{52}\b`)
	peerIDRegexp       = regexp.MustCompile(`\b12D3KooW[1-9A-HJ-NP-Za-km-z]{44}\b`)
	digestRegexp       = regexp.MustCompile(`\bsha256:[0-9a-f]{64}\b`)
	linkRegexp         = regexp.MustCompile(`\b(magnet:\?xt=urn:btih:[0-9a-f]{40})&\S+`)
	unspacedUnitRegexp = regexp.MustCompile(`(^|[ (])(\d[\d.]*)(µs|ms|s)($|[ ,;:).])`)
	zeroTenthsRegexp   = regexp.MustCompile(`\b(\d+)\.0 ([kMGT]?B)\b`)
	timestampRegexp    = regexp.MustCompile(`\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)`)
)

// abbreviate shortens the ids, digests, magnet links, times and sizes in a cell for terminal display. Names are not
// shortened.
func (u *ui) abbreviate(cell string) string {
	if day, err := time.Parse(time.DateOnly, cell); err == nil {
		return units.Day(day, u.now())
	}
	cell = timestampRegexp.ReplaceAllStringFunc(cell, func(text string) string {
		t, err := time.Parse(time.RFC3339, text)
		if err != nil {
			return text
		}
		return units.Ago(t, u.now())
	})
	cell = zeroTenthsRegexp.ReplaceAllString(unspacedUnitRegexp.ReplaceAllString(cell, "$1$2 $3$4"), "$1 $2") // reformat units in text from the node
	return linkRegexp.ReplaceAllString(briefDigest(shortIDs(cell)), "$1…")                                    // marked, so that nobody takes it for the whole link
}

// shortIDs shortens the ids of authors and peers in the middle: bafkreid…wu6y. Names stay whole.
func shortIDs(text string) string {
	text = authorIDRegexp.ReplaceAllStringFunc(text, abbreviateID)
	return peerIDRegexp.ReplaceAllStringFunc(text, abbreviateID)
}

// briefDigest truncates every SHA-256 digest in text to 12 hex digits.
func briefDigest(text string) string {
	return digestRegexp.ReplaceAllStringFunc(text, func(d string) string { return d[:len("sha256:")+12] })
}
