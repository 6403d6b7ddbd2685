package main

import (
	"io"
	"os"
	"slices"
	"strings"
)

// tone is what a colour says.
type tone int

const (
	tonePlain tone = iota
	toneOK
	toneWarn // here: it is for the reader to judge
	toneError
	toneBold // a name
)

// Values of --color.
const (
	colourAuto   = "auto"
	colourAlways = "always"
	colourNever  = "never"
)

func colourModes() []string { return []string{colourAuto, colourAlways, colourNever} }

// useColour tells whether what goes to w has colours. NO_COLOR is as https://no-color.org has it: any
// value but the empty one turns them off, and a flag is stronger.
func (u *ui) useColour(w io.Writer) bool {
	switch u.colour {
	case colourAlways:
		return true
	case colourNever:
		return false
	}
	return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && terminalWidth(w) > 0
}

// colourize colours a text that has no control bytes.
func colourize(t tone, s string) string {
	code := map[tone]string{toneOK: "32", toneWarn: "33", toneError: "31", toneBold: "1"}[t]
	if code == "" || s == "" {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

// toneOf is that of the words which say how something stands at the beginning of a line.
func toneOf(word string) tone {
	for t, words := range map[tone][]string{
		toneOK:    {"ok", "accepted", "accepted:", "trusted", "good", "done"},
		toneWarn:  {"warn", "revoked:", "revoked", "frozen", "restored", "replaced"},
		toneError: {"fail", "FAIL", "refused", "refused:", "rejected:", "altered", "failed"},
	} {
		if slices.Contains(words, word) {
			return t
		}
	}
	return tonePlain
}

// colourizeStates colours the first word of each line that says how something stands.
func colourizeStates(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		words := strings.TrimLeft(line, " ")
		word, _, _ := strings.Cut(strings.TrimRight(words, "\n"), " ")
		b.WriteString(line[:len(line)-len(words)] + colourize(toneOf(word), word) + words[len(word):])
	}
	return b.String()
}
