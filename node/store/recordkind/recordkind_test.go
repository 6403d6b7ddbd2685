package recordkind

import (
	"strings"
	"testing"
)

// Package store skips all keys with a disposable prefix, so a longer prefix must not take a trait away.
func TestDeclarationsAgree(t *testing.T) {
	for i, outer := range byPrefix {
		for _, k := range byPrefix[i+1:] {
			if k.Prefix == outer.Prefix {
				t.Errorf("%s is declared twice", k.Prefix)
			}
			if strings.HasPrefix(k.Prefix, outer.Prefix) && outer.Traits&^k.Traits != 0 {
				t.Errorf("%s lacks a trait of %s", k.Prefix, outer.Prefix)
			}
		}
	}
	for _, k := range kinds {
		if k.Description == "" {
			t.Errorf("%s has no description", k.Prefix)
		}
	}
}

func TestUndeclaredKeys(t *testing.T) {
	for key, want := range map[string]Traits{
		"":                     0,
		"new/x":                0,
		"storage/new/x":        0,
		"storage/pinned/x":     Restricts,
		"storage/journal-new/": Restricts,
		"storage/clock2":       Disposable,
		"upstream/new/x":       Disposable,
		"ledger/new/x":         Disposable | Verified,
		"meta/new":             Disposable | NoBackup,
	} {
		if got := Of(key).Traits; got != want || IsDeclared(key) {
			t.Errorf("%q has traits %b, want %b; declared: %t", key, got, want, IsDeclared(key))
		}
	}
}
