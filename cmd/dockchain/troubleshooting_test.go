package main

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestBackupDocCommandsAreTested checks that a script runs every command in docs/backups.md and its related pages,
// so that nobody is the first to try one in an emergency.
func TestBackupDocCommandsAreTested(t *testing.T) {
	t.Parallel()
	const scripts = "testdata/"
	var tried []string
	var text string
	for _, name := range []string{"long/baddays", "script/backups", "long/lostmachine", "long/keeper_restore"} {
		text += readPage(t, scripts+name+".txtar")
	}
	for line := range strings.Lines(text) {
		if _, rest, ok := strings.Cut(line, "dockchain --home "); ok {
			_, command, _ := strings.Cut(rest, " ")
			tried = append(tried, shapeOf(command))
		} else if _, rest, ok := strings.Cut(line, "exec dockchain "); ok {
			tried = append(tried, shapeOf(rest))
		}
	}
	var pages string
	for _, name := range []string{"backups", "recovery", "upgrade"} {
		pages += readPage(t, "../../docs/"+name+".md")
	}
	n := 0
	for _, block := range codeBlock.FindAllString(pages, -1) {
		for line := range strings.Lines(block) {
			command, ok := strings.CutPrefix(strings.Replace(line, "$ sudo ", "$ ", 1), "$ dockchain ")
			if !ok {
				continue
			}
			n++
			command, _, _ = strings.Cut(command, " | ") // scripts have no pipes
			shape := shapeOf(command)
			if !slices.ContainsFunc(tried, func(s string) bool { return s == shape || shape == "run" && strings.HasPrefix(s, "run ") }) {
				t.Errorf("no script tries %q", strings.TrimSpace(command))
			}
		}
	}
	if n < 5 {
		t.Errorf("only %d commands are on the page", n)
	}
}

// TestTroubleshootingMessages checks that the program still contains each message that docs/troubleshooting.md quotes.
func TestTroubleshootingMessages(t *testing.T) {
	t.Parallel()
	page, _, _ := strings.Cut(readPage(t, "../../docs/troubleshooting.md"), "## Messages from clients and the system")
	firstCells := regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(page, -1)
	missing := codeSpan.FindAllString(strings.Join(firstCells, "\n"), -1)
	if len(missing) == 0 {
		t.Fatal("the page quotes no messages")
	}
	for _, dir := range []string{".", "../../internal", "../../ledger", "../../node"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source := readPage(t, path)
			missing = slices.DeleteFunc(missing, func(m string) bool { return strings.Contains(source, strings.Trim(m, "`")) })
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, message := range missing {
		t.Errorf("the program has no message %s", message)
	}
}

// shapeOf is a command line without its values: subcommands and names of flags.
func shapeOf(line string) string {
	var shape []string
	names := true // until the first value
	for _, w := range shellWord.FindAllString(line, -1) {
		switch {
		case shellEnd.MatchString(w):
			return strings.Join(shape, " ")
		case strings.HasPrefix(w, "--"):
			flag, _, _ := strings.Cut(w, "=")
			shape, names = append(shape, flag), false
		case names && subcommand.MatchString(w) && w != "me":
			shape = append(shape, w)
		default:
			names = false
		}
	}
	return strings.Join(shape, " ")
}
