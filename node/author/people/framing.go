package people

import "strings"

// The first line of a generated trust file says what its last line must be, so that truncation can be detected. A copy
// cut between two sections would otherwise parse, and silently lose rules.
const (
	firstLine     = `# This file is whole if its last line is "# end of trust.toml".`
	lastLine      = `# end of trust.toml`
	headerComment = `# Whom this node trusts, and whose signatures images need: dockchain trust --help`
)

// isTruncated reports whether the trust file text is cut short: it has the opening marker line but not the closing
// one, or ends inside the opening one. Content after the closing line is allowed.
func isTruncated(text string) bool {
	begins, ends := false, false
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		begins = begins || line == firstLine
		ends = ends || line == lastLine
	}
	return (begins && !ends) || (len(text) < len(firstLine) && strings.HasPrefix(firstLine, text))
}

// addFrame adds the header comment and the closing line that let a reader detect a truncated trust file. It replaces
// any that text already has.
func addFrame(text string) string {
	whole := firstLine + "\n" + headerComment + "\n\n" + strings.Trim(stripFrame(text), "\n")
	return strings.TrimRight(whole, "\n") + "\n\n" + lastLine + "\n"
}

func stripFrame(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		switch strings.TrimSpace(line) {
		case firstLine, lastLine, headerComment:
		default:
			b.WriteString(line)
		}
	}
	return b.String()
}
