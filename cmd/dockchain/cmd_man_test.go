package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Every command and topic has a man page that lists its flags, and the pages are reproducible.
func TestManualPages(t *testing.T) {
	t.Parallel()
	var pages [2]map[string]string
	for i := range pages {
		dir := t.TempDir()
		var stdout, stderr strings.Builder
		if code := execute(t.Context(), []string{"man", dir}, newUI(&stdout, &stderr), noEnv); code != 0 {
			t.Fatalf("exit code %d: %s", code, stderr.String())
		}
		pages[i] = map[string]string{}
		files, err := filepath.Glob(filepath.Join(dir, "man?", "*"))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			b, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			pages[i][filepath.Base(f)] = string(b)
		}
	}
	for name, want := range map[string]string{
		"dockchain.1":                "dockchain\\-publish(1)",
		"dockchain-publish.1":        `.B \-\-as`,
		"dockchain-ledger-export.1":  "dockchain ledger export",
		"dockchain-completion-zsh.1": ".SH SYNOPSIS",
		"dockchain-exit-codes.7":     "   11  no node is running",
	} {
		if !strings.Contains(pages[0][name], want) {
			t.Errorf("%s does not have %q:\n%s", name, want, pages[0][name])
		}
	}
	for name, page := range pages[0] {
		if pages[1][name] != page {
			t.Errorf("%s is another one the second time", name)
		}
	}
}

func TestRoff(t *testing.T) {
	t.Parallel()
	if got, want := escapeRoff("a-b\n.TH\n'x' \\n"), "a\\-b\n\\&.TH\n\\&'x' \\en"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
