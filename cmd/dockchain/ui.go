package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api/commandhint"
)

// Formats of -o.
const (
	formatTable = "table"
	formatWide  = "wide" // all columns, even on a terminal
	formatJSON  = "json"
	formatJSONL = "jsonl"
	formatName  = "name"
)

func formats() []string {
	return []string{formatTable, formatWide, formatJSON, formatJSONL, formatName}
}

// ui handles all command output: data goes to out, and everything else to err.
type ui struct {
	out, err io.Writer
	format   string
	colour   string // value of --color
	terminal bool   // true if stderr is a terminal
	layers   bool   // --layers: show one progress bar per layer
	forceTTY bool   // format the output for a terminal even if stdout is not one
	now      func() time.Time

	adaptHint func(string) string // see advice; may be nil
	network   func() string       // see inNetwork; may be nil

	progressDelay time.Duration // delay before progress bars appear
	spinnerMu     sync.Mutex
	spinner       *spinner // the running spinner, or nil; guarded by spinnerMu
}

func newUI(out, err io.Writer) *ui {
	u := &ui{out: out, err: err, format: formatTable, now: time.Now}
	if f, ok := err.(*os.File); ok {
		u.terminal = isTerminal(f) && os.Getenv("TERM") != "dumb"
		u.progressDelay = spinnerDelay
	}
	return u
}

// view is a command's result, prepared for every output format.
type view struct {
	value     any      // the result printed by -o json, and by -o jsonl if list is nil
	list      []any    // the items that -o jsonl prints, one per line
	names     []string // the names that -o name prints, one per line
	header    []string // column titles of the table
	noHeader  bool     // omit the column titles, because an earlier batch of rows printed them
	rows      [][]string
	lines     []string  // free-form lines printed after the table rows, unaligned
	text      string    // a document printed instead of a table, keeping newlines and tabs
	emptyHint string    // printed on stderr if there are no rows
	tty       []ttyLine // lines that replace the table on a terminal
	ttyHeader []ttyLine // summary printed first on a terminal
	ttyFooter []ttyLine // next step printed last on a terminal
	shortIDs  bool      // abbreviate author and peer ids on a terminal, even without column titles
	noWrap    bool      // do not wrap lines, because users copy them
	verbatim  bool      // lines may have others' unmarked text, so no command in them is adapted
	reason    string    // title of the column that explains each row, if it is not one of reasonColumns
	dropFirst []string  // titles of columns that a narrow terminal drops before those of columnDropOrder
}

// print writes v to stdout in the selected format. It escapes control characters in every format, because text may
// come from peers.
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
		u.writeTable(&b, u.withHintsInNetwork(v))
	}
	if _, err := u.out.Write(b.Bytes()); err != nil {
		return fmt.Errorf("writing the output: %w", err)
	}
	if v.emptyHint != "" && len(v.rows) == 0 && u.isTable() {
		u.note("%s", u.advice(v.emptyHint))
	}
	return nil
}

func writeJSON(b *bytes.Buffer, v any, indent string) error {
	var raw bytes.Buffer
	e := json.NewEncoder(&raw)
	e.SetEscapeHTML(false) // magnet links have &
	e.SetIndent("", indent)
	if err := e.Encode(v); err != nil {
		return fmt.Errorf("encoding the output: %w", err)
	}
	// The encoder passes through some runes that move a terminal's cursor. Escaping them is safe, because they can
	// only occur inside strings. Versions of Go differ in whether they escape the replacement for invalid UTF-8.
	for _, r := range raw.String() {
		switch {
		case r == '\n' || (unicode.IsPrint(r) && r != unicode.ReplacementChar):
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

// writeTable renders v as human-readable text. On a terminal, the text is coloured and fitted to the width.
func (u *ui) writeTable(b *bytes.Buffer, v view) {
	if u.isTTY() && v.tty != nil {
		b.WriteString(u.writeTTYLines(v.tty))
		return
	}
	if u.isTTY() && v.text == "" {
		b.WriteString(u.writeTTYWrapped(v.ttyHeader, tableWidth(u.out)) +
			u.writeFitted(v, tableWidth(u.out), u.useColour(u.out)) + u.writeTTYLines(v.ttyFooter))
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
	_ = w.Flush() // writes to a buffer cannot fail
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

// isTable reports whether the output format is human-readable: table or wide.
func (u *ui) isTable() bool { return u.format == formatTable || u.format == formatWide }

// note prints an informational message on stderr.
func (u *ui) note(format string, args ...any) {
	u.printMarked("", tonePlain, fmt.Sprintf(format, args...))
}

// warnBehind prints each distinct warning that an answer comes from an outdated log. It skips empty ones.
func (u *ui) warnBehind(warnings ...string) {
	for i, text := range warnings {
		if text != "" && !slices.Contains(warnings[:i], text) {
			u.note("warning: %s; newer releases and revocations may be missing", text)
		}
	}
}

// noteCommand prints a command on stderr. It is never wrapped, so that it can be copied.
func (u *ui) noteCommand(line string) {
	u.stopSpinner()
	fmt.Fprintln(u.err, "  "+sanitize(u.inNetwork(line)))
}

// printMarked prints mark in the colour t, followed by text, on stderr. It wraps long lines on a terminal.
func (u *ui) printMarked(mark string, t tone, text string) {
	u.stopSpinner()
	text = sanitize(mark + u.inNetwork(text))
	if width := textWidth(u.err); terminalWidth(u.err) > 0 && displayWidth(text) > width {
		words := strings.TrimLeft(text, " ")
		text = strings.Join(wrapIndented(words, len(text)-len(words), width), "\n")
	}
	if u.useColour(u.err) {
		text = colourize(t, mark) + strings.TrimPrefix(text, mark)
	}
	fmt.Fprintln(u.err, text)
}

// fail prints err as one line on stderr, followed by its hint if it has one.
func (u *ui) fail(err error) {
	u.printMarked("dockchain:", toneError, " "+oneLine(strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", "; ")))
	if _, ok := errors.AsType[filetype.Mistake](err); ok {
		return // the message has the next step
	}
	if h := hint(err); h != "" {
		u.printMarked("dockchain: hint:", toneWarn, " "+u.advice(h))
	}
}

// advice adapts the commands in a hint to the node, which may be running already or be a service.
func (u *ui) advice(hint string) string {
	if u.adaptHint == nil {
		return hint
	}
	return u.adaptHint(hint)
}

// inNetwork makes the commands that text suggests work in this command's network. All text on stderr passes through
// it, and so do a view's lines and footer.
func (u *ui) inNetwork(text string) string {
	if u.network == nil || !strings.Contains(text, "dockchain ") {
		return text
	}
	return commandhint.InNetwork(text, u.network())
}

// withHintsInNetwork applies inNetwork to the parts of v that suggest commands. Tables and quotations are data.
func (u *ui) withHintsInNetwork(v view) view {
	v.lines = slices.Clone(v.lines)
	for i, line := range v.lines {
		if !v.verbatim && !isQuoted(line) {
			v.lines[i] = u.inNetwork(line)
		}
	}
	v.ttyFooter = slices.Clone(v.ttyFooter)
	for i := range v.ttyFooter {
		v.ttyFooter[i].first = u.inNetwork(v.ttyFooter[i].first)
	}
	return v
}

// oneLine collapses all whitespace in s, including newlines, into single spaces.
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

// shorten truncates s to max runes, ending it with an ellipsis.
func shorten(s string, max int) string {
	if utf8.RuneCountInString(s) <= max {
		return s
	}
	return string([]rune(s)[:max-1]) + "…"
}

// age formats the approximate time since t, or returns "-" for the zero time.
func (u *ui) age(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return units.Duration(u.now().Sub(t))
}

// elapsedAgo formats t as "3 minutes ago" or "just now". Unlike ago, it never prints a date.
func (u *ui) elapsedAgo(t time.Time) string {
	if u.now().Sub(t) < time.Minute {
		return "just now"
	}
	return u.age(t) + " ago"
}

func anyList[T any](list []T) []any {
	out := make([]any, len(list))
	for i, v := range list {
		out[i] = v
	}
	return out
}
