package hoststoml

import "strings"

// The comments with which "dockchain setup" marks its changes to a client's file.
const (
	BlockBegin = "# dockchain setup: begin"
	BlockEnd   = "# dockchain setup: end"
	// StrictMarker is the first line of a block written with --strict.
	StrictMarker = "# --strict: nothing but the node is asked\n"
	// DisabledPrefix comments out the user's own lines until the setup is undone.
	DisabledPrefix = "# dockchain setup: aside: "
)

// OwnLines returns the user's settings in text, without setup's changes, comments and empty lines.
func OwnLines(text string) string {
	before, rest, _ := strings.Cut(text, BlockBegin)
	if _, after, ok := strings.Cut(rest, BlockEnd); ok {
		text = before + after
	}
	var own strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimPrefix(line, DisabledPrefix)
		if content := strings.TrimSpace(line); content != "" && content[0] != '#' {
			own.WriteString(line)
		}
	}
	return own.String()
}
