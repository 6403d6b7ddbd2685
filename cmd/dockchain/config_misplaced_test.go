package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestHintMovesMisplacedKeys(t *testing.T) {
	t.Parallel()
	const (
		window   = "[[limits.schedule]]\nfrom = '08:00'\nto = '18:00'\nupload = '1MB'\n"
		endpoint = "[[notifications.endpoints]]\nname = 'ci'\nurl = 'https://ci.example'\n"
	)
	for _, tt := range []struct{ text, key, want string }{
		{window + "mirror = '127.0.0.1:5005'", "mirror", "127.0.0.1:5005\n"},
		{"mdns = true\n" + window + window + "MDNS = false\nstorage_quota = '5GB'\n", "mdns", "false\n"},
		{window + "serve = ['10.0.0.0/8', 'private']\n", "serve", "10.0.0.0/8\nprivate\n"},
		{endpoint + "[notifications.endpoints.ignore]\nkeep_seeders = 3\n", "storage.keep_seeders", "3\n"},
		{window + "storage.quota = '5GB'\n", "storage.quota", "5GB\n"},
		{window + "quota = '5GB'\n", "storage.quota", "5GB\n"},
		// These need an editor.
		{text: window + "proxy = 'http://ann:secret@proxy.example'\n"},
		{text: window + "mdns = true\nform = '08:00'\n"},
		{text: window + "mdns = true\n" + window + "mdns = false\n"},
	} {
		env := map[string]string{"HOME": t.TempDir()}
		path := filepath.Join(env["HOME"], "node.toml")
		writeFile(t, path, tt.text)
		_, _, stderr := executeIn(t.Context(), env, "status", "--config", path)
		if tt.key == "" {
			if !strings.Contains(stderr, "in a text editor") || strings.Contains(stderr, "secret") {
				t.Errorf("with %q, stderr is %q; want a hint to use an editor", tt.text, stderr)
			}
			continue
		}
		_, line, _ := strings.Cut(stderr, "to move it: dockchain ")
		if code, _, said := executeIn(t.Context(), env, strings.Fields(line)...); line == "" || code != 0 {
			t.Fatalf("the hint in %q exits with %d: %s", stderr, code, said)
		}
		if _, got, said := executeIn(t.Context(), env, "config", "get", tt.key, "--config", path); got != tt.want {
			t.Errorf("after %q, %s is %q, want %q: %s", line, tt.key, got, tt.want, said)
		}
	}
}
