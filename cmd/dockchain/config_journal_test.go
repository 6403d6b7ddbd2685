package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
)

func TestJournalEndpointsConfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "token"), "secret\n")
	file := filepath.Join(dir, "c.toml")
	writeFile(t, file, `
[[journal.endpoints]]
name = "siem"
url = "https://siem.example/hook"
token_file = "`+filepath.Join(dir, "token")+`"
headers = { X-A = ["1", "2"] }
from_start = true
timeout = "3s"
[[journal.endpoints]]
name = "logs"
url = "http://127.0.0.1:4318"
format = "otlp"
disabled = true
`)
	g, o, err := resolved(t, nil, "--config", file, "--home", filepath.Join(dir, "home"))
	if err != nil {
		t.Fatal(err)
	}
	if err := o.configure(g); err != nil {
		t.Fatal(err)
	}
	want := []forward.Endpoint{
		{Name: "siem", URL: "https://siem.example/hook", Token: "secret", Headers: map[string][]string{"X-A": {"1", "2"}}, FromStart: true, Timeout: 3 * time.Second},
		{Name: "logs", URL: "http://127.0.0.1:4318", Format: "otlp", Disabled: true},
	}
	if d := cmp.Diff(want, o.node.JournalEndpoints); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
	for text, want := range map[string]string{
		"[[journal.endpoints]]\nnam = \"x\"":                                           "unknown key",
		"[[journal.endpoints]]\nname = \"x\"\nca_file = \"/nowhere\"":                  "endpoint \"x\"",
		"[[journal.endpoints]]\nname = \"x\"\nurl = \"http://h\"\nformat = \"syslog\"": "cloudevents or otlp",
	} {
		writeFile(t, file, text)
		g, o, err := resolved(t, nil, "--config", file, "--home", filepath.Join(dir, "home"))
		if err == nil {
			err = o.configure(g)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q in it", text, err, want)
		}
	}
}

func TestJournalEndpointsInStatus(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)
	old := now.Add(-3 * time.Hour)
	var got []string
	addJournalEndpoints(func(_, value string) { got = append(got, value) }, &ui{now: func() time.Time { return now }}, api.Status{JournalEndpoints: []api.JournalEndpoint{
		{Name: "a"}, {Name: "b", Behind: 12, Oldest: &old, Error: "it answered 503"}, {Name: "c", Behind: 1, Oldest: &now, Disabled: true},
	}})
	want := []string{"a is up to date", "b is 12 behind, by 3 h: it answered 503", "c is 1 behind; it is disabled"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}
