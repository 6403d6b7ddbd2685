package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// On a node with a private network, every command prompts before it writes to the public log. The test node listens on
// loopback, with peer discovery off.
func TestThreatAccidentalPublish(t *testing.T) {
	t.Parallel()
	s := newSeat(t, publicNetwork, "DOCKCHAIN_CHECK_NAMES=false")
	s.serve(t)
	dir := t.TempDir()
	predicate, proposal := filepath.Join(dir, "predicate.json"), filepath.Join(dir, "proposal")
	writeFile(t, predicate, "{}")
	const (
		width  = 200
		public = "Audience: everybody in the public network"
	)
	wantNoQuestion := func(line, audience string) {
		t.Helper()
		shown := s.answers(t, width, "n", strings.Fields(line)...)
		if strings.Contains(shown, "[y/N]") || !strings.Contains(shown, audience) {
			t.Errorf("%s: want %q and no question, got:\n%s", line, audience, shown)
		}
	}
	log := func() string { return s.output(t, "ledger", "log", "me", "-o", "json") }

	wantNoQuestion("author rotate", public)
	s.output(t, "network", "create", "acme")
	wantNoQuestion("author rotate --yes", public)
	wantNoQuestion("author rotate --network acme", "Audience: all members of the private network acme")
	wantNoQuestion("author reader-key --propose "+proposal, public)

	args := map[string]string{
		"publish":       "oci:" + dir + " --as me/app:1",
		"share":         "127.0.0.1:0/app:1",
		"repo set":      "me/app --publish-on-push",
		"revoke":        "me/app:1",
		"revoke key":    "5ae3f4c1 --last-valid 1",
		"endorse":       "me/app:1",
		"attest":        "me/app:1 --type urn:test --predicate " + predicate,
		"talk":          "me/app --off",
		"vouch":         "bob",
		"judgement":     "bob",
		"transfer":      "me/app --to bob",
		"accept":        "bob/app",
		"ledger append": proposal,
		"author claim":  "alice.example --no-wait",
	}
	before := log()
	for _, command := range commandsThat(t, signingMode.confirmsAudience) {
		if command == "author retire" || command == "disclose" {
			continue // these need a yes on every node
		}
		shown := s.answers(t, width, "n", strings.Fields(command+" "+args[command])...)
		notice, rest, _ := strings.Cut(shown, "[y/N]")
		if !strings.Contains(notice, public) || !strings.Contains(rest, "nothing was") {
			t.Errorf("%s: want the audience, a question and a refusal, got:\n%s", command, shown)
		}
	}
	if after := log(); after != before {
		t.Errorf("the log changed without a yes:\n%s", after)
	}
	if shown := s.answers(t, width, "y", "author", "reader-key"); log() == before {
		t.Errorf("a yes signed nothing:\n%s", shown)
	}
}
