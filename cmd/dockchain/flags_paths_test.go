package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestExpandPath(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.MkdirAll(filepath.Join("~", "old"), 0o700); err != nil {
		t.Fatal(err)
	}
	g := &global{env: func(name string) (string, bool) { return "/home/ann", name == "HOME" }}
	for typed, want := range map[string]string{
		"~/x":           "/home/ann/x",
		" ~/x ":         "/home/ann/x",
		"/srv/data \n":  "/srv/data",
		"x~":            "x~",
		"~bob/x":        "~bob/x", // somebody else's: no guess is made
		"./~/x":         "./~/x",
		"~/old":         "~/old", // data that is there already
		"with space/in": "with space/in",
	} {
		if got := g.expandPath(typed); got != want {
			t.Errorf("%q means %q, want %q", typed, got, want)
		}
	}
}

// A ~ in the data directory is expanded in the flag, the environment and the configuration file.
func TestHomeWithTilde(t *testing.T) {
	home := t.TempDir()
	t.Chdir(home)
	config := filepath.Join(home, "c.toml")
	if err := os.WriteFile(config, []byte("home = \"~/data\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		env  string
	}{
		"flag":        {args: []string{"--home=~/data"}},
		"environment": {env: "~/data "},
		"file":        {args: []string{"--config=~/c.toml"}},
	} {
		g := &global{ui: &ui{}, env: func(name string) (string, bool) {
			switch name {
			case "HOME":
				return home, true
			case "DOCKCHAIN_HOME":
				return c.env, c.env != ""
			}
			return "", false
		}}
		cmd := newVersionCommand(g).Command
		g.addFlags(cmd.Flags())
		if err := cmd.ParseFlags(c.args); err != nil {
			t.Fatal(err)
		}
		if err := g.prepare(cmd); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if want := filepath.Join(home, "data"); g.home != want {
			t.Errorf("%s: the data directory is %s, want %s", name, g.home, want)
		}
	}
}
