package main

import "strings"

// wrap breaks text at spaces into lines of at most width columns. Longer words are not split.
func wrap(text string, width int) (lines []string) {
	return wrapWords(strings.Fields(text), width, "")
}

// wrapWords joins words into lines of at most width columns, including the suffix end on every line but the last.
func wrapWords(words []string, width int, end string) (lines []string) {
	line := ""
	for i, word := range words {
		room := width - len(end)
		if i == len(words)-1 {
			room = width
		}
		switch {
		case line == "":
			line = word
		case displayWidth(line)+1+displayWidth(word) > room:
			lines = append(lines, line+end)
			line = word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}

// hangingIndent is a name and its description, which wraps in a column to the right of the name.
type hangingIndent struct {
	name, text string
	column     int // column at which text starts
}

// lines renders h wrapped to width. A name that is too long for its column gets its own line.
func (h hangingIndent) lines(width int) (out []string) {
	column := min(h.column, width*2/5)
	name := h.name
	comment := ""
	if strings.HasPrefix(h.text, "# ") {
		comment = "# "
	}
	longest := 0
	for _, word := range strings.Fields(h.text) {
		longest = max(longest, displayWidth(comment+word))
	}
	if longest > width-column {
		column = max(width-longest, 4)
	}
	if displayWidth(name)+2 > column && h.column > column {
		out, name = append(out, name), ""
	}
	column = max(column, displayWidth(name)+2)
	for _, line := range wrap(strings.TrimPrefix(h.text, comment), width-column-len(comment)) {
		out = append(out, name+strings.Repeat(" ", column-displayWidth(name))+comment+line)
		name = ""
	}
	return out
}

// reflow rewraps help text to width. Unindented lines form paragraphs, and indented lines are wrapped individually. A
// line with two inner spaces is a name and description, and keeps its alignment.
func reflow(text string, width int) string {
	var out, prose []string
	var row *hangingIndent
	flush := func() {
		if len(prose) > 0 {
			out = append(out, wrap(strings.Join(prose, " "), width)...)
		}
		if row != nil {
			out = append(out, row.lines(width)...)
		}
		prose, row = nil, nil
	}
	for _, line := range strings.Split(strings.ReplaceAll(text, "\t", "  "), "\n") {
		words := strings.TrimLeft(line, " ")
		indent := len(line) - len(words)
		name, meaning, isRow := strings.Cut(words, "  ")
		switch {
		case isRow && strings.TrimSpace(meaning) != "":
			flush()
			meaning = strings.TrimLeft(meaning, " ")
			row = &hangingIndent{line[:indent] + name, meaning, displayWidth(line) - displayWidth(meaning)}
		case row != nil && words != "" && indent+3 >= row.column:
			row.text += " " + words
		case words == "":
			flush()
			out = append(out, "")
		case indent > 0:
			flush()
			out = append(out, wrapIndented(words, indent, width)...)
		default:
			if row != nil {
				flush()
			}
			prose = append(prose, words)
		}
	}
	flush()
	return strings.TrimRight(strings.Join(out, "\n"), "\n")
}

// wrapIndented indents text and wraps it to width. Continuation lines get two more spaces.
func wrapIndented(text string, indent, width int) (out []string) {
	if indent+displayWidth(text) <= width {
		return []string{strings.Repeat(" ", indent) + text}
	}
	for i, line := range wrap(text, width-indent-2) {
		out = append(out, strings.Repeat(" ", indent+2*min(i, 1))+line)
	}
	return out
}

// reflowCommands wraps example command lines to width, using backslash continuations so that they stay valid shell.
func reflowCommands(text string, width int) string {
	var out []string
	text = strings.ReplaceAll(text, "\\\n", " ")
	for _, line := range strings.Split(text, "\n") {
		for i, part := range wrapWords(shellFields(line), width-4, ` \`) {
			out = append(out, strings.Repeat(" ", 2+2*min(i, 1))+part)
		}
	}
	return strings.Join(out, "\n")
}

// shellFields splits a command line at unquoted spaces, keeping the quotes.
func shellFields(line string) (words []string) {
	var quote rune
	word := ""
	for _, r := range line {
		switch {
		case r == ' ' && quote == 0:
			if word != "" {
				words = append(words, word)
			}
			word = ""
			continue
		case quote == 0 && (r == '\'' || r == '"'):
			quote = r
		case r == quote:
			quote = 0
		}
		word += string(r)
	}
	if word != "" {
		words = append(words, word)
	}
	return words
}
