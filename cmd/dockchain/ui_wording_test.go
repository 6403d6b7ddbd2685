package main

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// Terminal output uses plainer wording than piped output, which TestGolden pins.
func TestPlainWords(t *testing.T) {
	t.Parallel()
	u := newUI(nil, nil)
	u.forceTTY = true
	u.now = func() time.Time { return time.Date(2026, 11, 20, 12, 5, 0, 0, time.UTC) }
	views := goldenViews(u)
	for name, want := range map[string]string{
		"doctor":       "fix: sudo systemctl start docker",
		"fetch":        "nobody you trust vouches for this image, and anyone can use any name; ",
		"gc":           "1 image removed to make room; ",
		"gc-dry":       "5.01 MB of unneeded files are too new to be removed; ",
		"limits":       "connections: 9 of 768, at most 50 per torrent; libp2p: at most 192 peers; ",
		"restore":      "Start the node now.",
		"status":       "412 pulls, 9 from registries, 61 GB saved",
		"status-watch": "4 dials failed, 1 peer banned, 0 connections refused",
	} {
		var out bytes.Buffer
		if err := (&ui{out: &out, format: formatTable, now: u.now, forceTTY: true}).print(views[name]); err != nil {
			t.Fatal(err)
		}
		if text := out.String(); !strings.Contains(text, want) || strings.Contains(text, "%!") {
			t.Errorf("%s does not say %q:\n%s", name, want, text)
		}
	}
}
