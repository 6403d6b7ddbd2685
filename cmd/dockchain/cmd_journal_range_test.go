package main

import "testing"

func TestEachSetOfTrusteesIsNamed(t *testing.T) {
	t.Parallel()
	if got, want := joinReasons([]string{"ask alice", "ask bob", "ask alice"}), "ask alice; for others, ask bob"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
