package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/units"
)

// Formats of -o.
const (
	formatTable = "table"
	formatWide  = "wide" // the whole table, also at a terminal
	formatJSON  = "json"
	formatJSONL = "jsonl"
	formatName  = "name"
)

func formats() []string {
	return []string{formatTable, formatWide, formatJSON, formatJSONL, formatName}
}

// ui alone prints: data on out, everything else on err.
type ui struct {
	out, err io.Writer
	format   string
	colour   string // of --color
	terminal bool   // err is one
	layers   bool   // of --layers
	forceTTY bool   // out is one, whatever it seems to be
	now      func() time.Time

	progressDelay time.Duration // before a terminal shows progress
	spinnerMu     sync.Mutex
	spinner       *spinner // guarded by resting; nil: nothing shows that a command goes on
}

func newUI(out, err io.Writer) *ui {
	u := &ui{out: out, err: err, format: formatTable, now: time.Now}
	if f, ok := err.(*os.File); ok {
		u.terminal = isTerminal(f) && os.Getenv("TERM") != "dumb"
		u.progressDelay = spinnerDelay
	}
	return u
}

// view is an answer in every format that it can be asked for in.
type view struct {
	value     any      // of json; also of jsonl where list is nil
	list      []any    // of jsonl, a line each
	names     []string // of name, a line each
	header    []string // of table
	noHeader  bool     // the header was printed with earlier rows
	rows      [][]string
	lines     []string  // of table, after the rows; as they are, without alignment
	text      string    // of table, in its place: a document with its own lines and tabs
	emptyHint string    // beside a table without rows: why that is so, and what would change it
	tty       []ttyLine // at a terminal, in the place of the table
	ttyHeader []ttyLine // at a terminal, before everything else: the result
	ttyFooter []ttyLine // at a terminal, after it: the next step
	shortIDs  bool      // rows and lines without a header have short ids at a terminal too
	noWrap    bool      // its lines are there to be copied, and not broken at a terminal
}

// print writes an answer. What peers chose is made harmless here, in all
// formats.
func (u *ui) print(v view) error {
	u.stopSpinner()
	var b bytes.Buffer
	switch u.format {
	case formatJSON:
		if err := writeJSON(&b, v.value, "  "); err != nil {
			return err
		}
	case formatJSONL:
		list := v.list
		if list == nil {
			list = []any{v.value}
		}
		for _, item := range list {
			if err := writeJSON(&b, item, ""); err != nil {
				return err
			}
		}
	case formatName:
		for _, name := range v.names {
			fmt.Fprintln(&b, sanitize(name))
		}
	default:
		u.writeTable(&b, v)
	}
	if _, err := u.out.Write(b.Bytes()); err != nil {
		return fmt.Errorf("writing the answer: %w", err)
	}
	if v.emptyHint != "" && len(v.rows) == 0 && u.isTable() {
		u.note("%s", v.emptyHint)
	}
	return nil
}

func writeJSON(b *bytes.Buffer, v any, indent string) error {
	var raw bytes.Buffer
	e := json.NewEncoder(&raw)
	e.SetEscapeHTML(false) // magnet links have &
	e.SetIndent("", indent)
	if err := e.Encode(v); err != nil {
		return fmt.Errorf("encoding the answer: %w", err)
	}
	// Unprintable runes can only be inside strings, where an escape means the
	// same. The encoder leaves some alone that move a terminal's cursor.
	for _, r := range raw.String() {
		switch {
		case r == '\n' || r == ' ' || unicode.IsPrint(r):
			b.WriteRune(r)
		case r > 0xffff:
			hi, lo := surrogates(r)
			fmt.Fprintf(b, `\u%04x\u%04x`, hi, lo)
		default:
			fmt.Fprintf(b, `\u%04x`, r)
		}
	}
	return nil
}

func surrogates(r rune) (hi, lo rune) {
	r -= 0x10000
	return 0xd800 + r>>10, 0xdc00 + r&0x3ff
}

// writeTable writes what people read: at a terminal with colours, and as wide as that is.
func (u *ui) writeTable(b *bytes.Buffer, v view) {
	if u.isTTY() && v.tty != nil {
		b.WriteString(u.writeTTYLines(v.tty))
		return
	}
	if u.isTTY() && v.text == "" {
		b.WriteString(u.writeTTYWrapped(v.ttyHeader, tableWidth(u.out)) + u.writeFitted(v, tableWidth(u.out), u.useColour(u.out)) + u.writeTTYLines(v.ttyFooter))
		return
	}
	if v.text != "" || !u.useColour(u.out) {
		writeTable(b, v)
		return
	}
	var text bytes.Buffer
	writeTable(&text, v)
	b.WriteString(colourizeStates(text.String()))
}

func writeTable(b *bytes.Buffer, v view) {
	w := tabwriter.NewWriter(b, 0, 8, 2, ' ', 0)
	writeRow := func(cells []string) {
		for i, cell := range cells {
			if i > 0 {
				fmt.Fprint(w, "\t")
			}
			fmt.Fprint(w, sanitize(cell))
		}
		fmt.Fprintln(w)
	}
	if v.header != nil {
		writeRow(v.header)
	}
	for _, row := range v.rows {
		writeRow(row)
	}
	_ = w.Flush() // into memory
	for _, l := range v.lines {
		fmt.Fprintln(b, sanitize(l))
	}
	for line := range strings.Lines(v.text) {
		for i, part := range strings.Split(strings.TrimSuffix(line, "\n"), "\t") {
			if i > 0 {
				b.WriteByte('\t')
			}
			b.WriteString(sanitize(part))
		}
		b.WriteByte('\n')
	}
}

// isTable tells whether answers are text, and no data for programs.
func (u *ui) isTable() bool { return u.format == formatTable || u.format == formatWide }

// note tells something that is no data.
func (u *ui) note(format string, args ...any) {
	u.printMarked("", tonePlain, fmt.Sprintf(format, args...))
}

// printMarked writes a line that begins with a mark in a tone. A terminal gets it in lines that fit.
func (u *ui) printMarked(mark string, t tone, text string) {
	u.stopSpinner()
	text = sanitize(mark + text)
	if width := textWidth(u.err); terminalWidth(u.err) > 0 && displayWidth(text) > width {
		words := strings.TrimLeft(text, " ")
		text = strings.Join(wrapIndented(words, len(text)-len(words), width), "\n")
	}
	if u.useColour(u.err) {
		text = colourize(t, mark) + strings.TrimPrefix(text, mark)
	}
	fmt.Fprintln(u.err, text)
}

// fail tells an error in one line, and the next step in another.
func (u *ui) fail(err error) {
	u.printMarked("dockchain:", toneError, " "+oneLine(strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", "; ")))
	if h := hint(err); h != "" {
		u.printMarked("dockchain: hint:", toneWarn, " "+h)
	}
}

// oneLine makes one line of a text; joined errors and long descriptions have
// several.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// sanitize escapes what could move the cursor, recolour or reverse the text of a
// terminal: control bytes, invisible and bidirectional marks, broken UTF-8.
func sanitize(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); {
		r, n := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == utf8.RuneError && n == 1:
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case unicode.IsPrint(r):
			b.WriteRune(r)
		default:
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
		i += n
	}
	return b.String()
}

func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + one + "s"
}

// shorten keeps a column narrow.
func shorten(s string, max int) string {
	if utf8.RuneCountInString(s) <= max {
		return s
	}
	return string([]rune(s)[:max-1]) + "…"
}

// truncateForPipe keeps a column narrow in pipes, as released. A terminal's table cuts where it has to.
func (u *ui) truncateForPipe(s string, max int) string {
	if u.isTTY() {
		return s
	}
	return shorten(s, max)
}

// age is how long ago, roughly. Scripts get the words of released versions.
func (u *ui) age(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	switch d := u.now().Sub(t); {
	case u.isTTY():
		return units.Duration(d)
	case d < time.Minute:
		return "now"
	case d < time.Hour:
		return plural(int(d.Minutes()), "minute")
	case d < 48*time.Hour:
		return plural(int(d.Hours()), "hour")
	default:
		return plural(int(d.Hours()/24), "day")
	}
}

func anyList[T any](list []T) []any {
	out := make([]any, len(list))
	for i, v := range list {
		out[i] = v
	}
	return out
}
