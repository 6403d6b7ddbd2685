package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/released"
)

// namingCommands lists, for data directories of 6e7a6d8, commands whose names depend only on that data.
var namingCommands = map[string][]string{
	"a": {"images", "search five", "show me/five:1", "verify me/five:1", "share", "author show", "ledger log me"},
	"b": {"images", "pin ls", "pin --no-fetch maker/five:1", "alias ls", "block", "trust"},
	"c": {"images", "pin ls", "search --cached pinned", "show registry.example/open/app:1"},
}

// -o name prints the same fields of each view, and the same lines for the data of a release.
func TestReleasedNameOutput(t *testing.T) {
	t.Parallel()
	var current []string
	for name, v := range fullViews(newUI(nil, nil)) {
		if len(v.names) > 0 {
			current = append(current, strings.ReplaceAll(fmt.Sprintf("fields of %s: %q", name, v.names), filler, ""))
		}
	}
	dir := released.Unpack(t, promises+"6e7a6d8")
	for home, lines := range namingCommands {
		for _, line := range lines {
			code, out, stderr := at{t, filepath.Join(dir, home)}.sayAt(strings.Fields(line + " -o name")...)
			if code != 0 {
				t.Errorf("%s in %s: exit code %d: %s", line, home, code, stderr)
			}
			current = append(current, fmt.Sprintf("%s in %s: %q", line, home, out))
		}
	}
	released.CompareLines(t, promises+"name_output.txt", *update, current)
}
