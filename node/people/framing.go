package people

import "strings"

// A file that this program wrote says in its first line how it ends. A copy that was cut short
// between two sections parses as well, and would take the rules after the cut away.
const (
	firstLine     = `# This file is whole if its last line is "# end of trust.toml".`
	lastLine      = `# end of trust.toml`
	headerComment = `# Whom this node trusts, and whose signatures images need: dockchain trust --help`
)

// isTruncated tells whether the end is missing that the first line promises. What people write below the
// end counts too.
func isTruncated(text string) bool {
	begins, ends := false, false
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		begins = begins || line == firstLine
		ends = ends || line == lastLine
	}
	return begins && !ends || len(text) < len(firstLine) && strings.HasPrefix(firstLine, text)
}

// addFrame puts the first and the last line around a text, in the place of older ones.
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
