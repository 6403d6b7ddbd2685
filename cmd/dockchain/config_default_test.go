package main

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A default configuration path that cannot be read is one warning. A path that the user named is an error.
func TestUnreadableConfiguration(t *testing.T) {
	t.Parallel()
	// Permission bits do not stop root, so these faults are of other kinds.
	for name, obstruct := range map[string]func(t *testing.T, path string){
		"file in place of the directory": func(t *testing.T, path string) { writeFile(t, filepath.Dir(path), "") },
		"directory in place of the file": func(t *testing.T, path string) { writeFile(t, filepath.Join(path, "x"), "") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
			path := filepath.Join(home, ".config", "dockchain", "config.toml")
			obstruct(t, path)

			// Without a node, author create reads the settings twice.
			env := map[string]string{"HOME": home, "DOCKCHAIN_HOME": data, "DOCKCHAIN_WORK": "-1", "DOCKCHAIN_OUTPUT": "json"}
			code, stdout, stderr := executeIn(t.Context(), env, "author", "create")
			if code != 0 || !json.Valid([]byte(stdout)) {
				t.Errorf("exit code %d, want 0 and JSON: %s%s", code, stdout, stderr)
			}
			if strings.Count(stderr, "dockchain: warning: ") != 1 || !strings.Contains(stderr, path) {
				t.Errorf("stderr is %q, want one warning about %s", stderr, path)
			}

			if code, _, stderr := executeIn(t.Context(), env, "restart", "--dry-run", "--config", path); code == 0 {
				t.Errorf("--config: no error: %s", stderr)
			}
			env["DOCKCHAIN_CONFIG"] = path
			if code, _, stderr := executeIn(t.Context(), env, "restart", "--dry-run"); code == 0 {
				t.Errorf("DOCKCHAIN_CONFIG: no error: %s", stderr)
			}
		})
	}
}

// An existing file may have default_network, so no command goes on without it.
func TestExistingConfigurationMustBeReadable(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "") // a socket needs a short path
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	writeFile(t, filepath.Join(dir, "dockchain", "trust.toml"), "")
	socket, err := net.Listen("unix", filepath.Join(dir, "dockchain", "config.toml")) // not even root can open it
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	code, _, stderr := executeIn(t.Context(), map[string]string{"XDG_CONFIG_HOME": dir}, "restart", "--dry-run")
	if code == 0 || !strings.Contains(stderr, "config.toml") {
		t.Errorf("exit code %d, want an error that names the file: %s", code, stderr)
	}

	home := t.TempDir()
	writeFile(t, filepath.Join(home, "dockchain", "trust.toml"), "")
	if err := os.Symlink("unmounted", filepath.Join(home, "dockchain", "config.toml")); err != nil {
		t.Fatal(err)
	}
	code, _, _ = executeIn(t.Context(), map[string]string{"XDG_CONFIG_HOME": home}, "restart", "--dry-run")
	if code == 0 {
		t.Error("a link to nowhere counts as no file")
	}
}

// At the default path, a missing file is no warning, and a malformed one is an error.
func TestDefaultConfiguration(t *testing.T) {
	t.Parallel()
	env := map[string]string{"HOME": t.TempDir()}
	if code, _, stderr := executeIn(t.Context(), env, "version"); code != 0 || stderr != "" {
		t.Errorf("no file: exit code %d: %s", code, stderr)
	}
	writeFile(t, filepath.Join(env["HOME"], ".config", "dockchain", "config.toml"), "no_such_key = 1\n")
	code, _, stderr := executeIn(t.Context(), env, "restart", "--dry-run")
	if code == 0 || !strings.Contains(stderr, "unknown key") {
		t.Errorf("unknown key: exit code %d: %s", code, stderr)
	}
}

func TestHelpNeedsNoValidConfiguration(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"quota = 50GB\n", "no_such_key = 1\n", "output = 'xml'\n"} {
		env := map[string]string{"HOME": t.TempDir()}
		writeFile(t, filepath.Join(env["HOME"], ".config", "dockchain", "config.toml"), text)
		for line, want := range map[string]string{
			"":                        "publish",
			"--help":                  "publish",
			"--version":               version(),
			"version":                 version(),
			"help run":                "--mirror",
			"help exit-codes":         "130",
			"run --help":              "--mirror",
			"completion bash":         "__complete",
			"__complete pub":          "publish",
			"__completeNoDesc run --": "--mirror",
			"__complete config set m": "mirror",
		} {
			code, stdout, stderr := executeIn(t.Context(), env, append([]string{}, strings.Fields(line)...)...)
			if code != 0 || !strings.Contains(stdout, want) {
				t.Errorf("with %q, dockchain %s exits with %d, want 0 and %q: %s", text, line, code, want, stderr)
			}
		}
		if code, _, _ := executeIn(t.Context(), env, "status"); code != 2 {
			t.Errorf("with %q, status exits with %d, want 2", text, code)
		}
	}
}
