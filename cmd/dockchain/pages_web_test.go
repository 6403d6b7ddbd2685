package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The commands that the web UI suggests exist.
func TestWebUICommandsExist(t *testing.T) {
	t.Parallel()
	modules, err := filepath.Glob("../../node/serve/web/page/*.js")
	if err != nil {
		t.Fatal(err)
	}
	var text []byte
	for _, m := range modules {
		part, err := os.ReadFile(m)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, part...)
	}
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
	commands := regexp.MustCompile(`dockchain ([a-z]+(?: --[a-z-]+)?)`).FindAllStringSubmatch(string(text), -1)
	if len(commands) < 3 {
		t.Fatalf("the page tells of %d commands: does this test still find them?", len(commands))
	}
	for _, c := range commands {
		if fault := nameFault(root, strings.Fields(c[1])); fault != "" {
			t.Errorf("%s: %s", c[0], fault)
		}
	}
}
