package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestPromptSignAgain(t *testing.T) {
	t.Parallel()
	entries := []api.LogEntry{{Index: 4}, {Index: 7}}
	for answers, want := range map[string][]uint64{
		"\n\n":          {4, 7},
		"n\nYes\n":      {7},
		"what?\ny\nn\n": {4},
		"no\nn\n":       {},
		"y\n":           nil,
	} {
		got, err := promptSignAgain(strings.NewReader(answers), io.Discard, entries)
		if !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %v, %v; want %v", answers, got, err, want)
		}
	}
}
