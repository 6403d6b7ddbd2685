package main

import (
	"strings"
	"testing"
)

func TestJournalNoMatchHint(t *testing.T) {
	t.Parallel()
	for want, o := range map[string]journalOptions{
		"no matching entries": {container: "web"},
		"the whole name":      {image: "app"},
		"excludes that day":   {until: "2026-03-03"},
	} {
		if got := o.noMatchHint(); !strings.Contains(got, want) || strings.Contains(got, "watch") {
			t.Errorf("%+v: got %q, want %q and no advice to turn the journal on", o, got, want)
		}
	}
}

func TestJournalProofWithoutWitnesses(t *testing.T) {
	t.Parallel()
	if got := strings.Join(cosignedLines(nil), "\n"); !strings.Contains(got, "proofs include no timestamps") {
		t.Errorf("got %q, want to learn where the dates are", got)
	}
}
