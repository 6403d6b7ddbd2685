package main

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestUnpinNames(t *testing.T) {
	t.Parallel()
	const tag = "quay.io/org/app:1"
	for want, pins := range map[string][]api.Pin{
		"a":           {{Digest: "a", Ref: tag}},
		"b":           {{Digest: "b", Ref: tag, Names: tag + "," + tag + "0"}},
		"a b":         {{Digest: "a", Ref: tag}, {Digest: "b", Ref: tag}},
		tag:           {{Digest: "a", Ref: tag, Follows: tag}},
		"a c":         {{Digest: "a", Ref: tag}, {Digest: "c", Ref: tag, Follows: tag}},
		"alice/app:1": {{Digest: "a", Ref: "alice/app:1", Infohash: "1"}},
		"c d":         {{Digest: "c", Ref: "alice/app:1", Infohash: "1"}, {Digest: "d", Ref: "alice/app:1", Infohash: "2"}},
	} {
		if got := strings.Join(unpinNames(pins), " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
