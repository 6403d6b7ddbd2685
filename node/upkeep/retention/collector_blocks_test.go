package retention

import (
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// storage.md, "Blocks": a block covers an image under all its names, a repository or an author. Images of other
// registries can be blocked too, and so can unknown images, by digest or link. commands.md: a tag means the image that
// has it now.
func TestBlockTargets(t *testing.T) {
	t.Parallel()
	runNode(t, "targets", StorageConfig{}, func(t *testing.T, n *testNode) {
		const repo = registryHost + "/org/app"
		old, current := n.add("alice/app:1"), n.add("alice/app:1")
		pulled, otherTag := n.add(repo+":1"), n.add(repo+":2")
		n.add(registryHost + "/org/tool:1")
		alice, oldDigest := string(n.alice.ID), old.Digest.String()
		unknown, unknownHash := digest.FromString("unknown").String(), metainfo.Infohash{9}
		link := func(ih metainfo.Infohash) string { return metainfo.Magnet{Infohash: ih}.String() }

		for target, tt := range map[string]struct {
			kind, id string
			blobs    []digest.Digest
		}{
			"alice/app:1":            {authorlog.BlockedImage, current.Digest.String(), current.blobs()},
			"alice/app@" + oldDigest: {authorlog.BlockedImage, oldDigest, old.blobs()},
			oldDigest:                {authorlog.BlockedImage, oldDigest, old.blobs()},
			link(old.infohash):       {authorlog.BlockedImage, oldDigest, old.blobs()},
			unknown:                  {authorlog.BlockedImage, unknown, []digest.Digest{digest.Digest(unknown)}},
			link(unknownHash):        {authorlog.BlockedImage, unknownHash.String(), nil},
			"alice/app":              {authorlog.BlockedRepository, alice + "/app", nil},
			"alice":                  {authorlog.BlockedAuthor, alice, nil},
			"alice/*":                {authorlog.BlockedAuthor, alice, nil},
			repo + ":1":              {authorlog.BlockedImage, pulled.Digest.String(), pulled.blobs()},
			repo:                     {authorlog.BlockedRepository, repo, append(pulled.blobs(), otherTag.blobs()...)},
		} {
			got, err := n.gc.resolveBlock(t.Context(), target)
			n.check(err)
			slices.Sort(tt.blobs)
			expect(t, "kind of "+target, got.Kind, tt.kind)
			expect(t, "ID of "+target, got.ID, tt.id)
			expect(t, "blobs of "+target, got.Parts, slices.Compact(tt.blobs))
		}
	})
}

// http-api.md, "BlockRequest": a block needs a target and a reason of at most 500 characters. Clients display the
// reason, so it must be plain text.
func TestBlockFails(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		target, reason string
		want           error
	}{
		"no reason":                   {"alice", " \n", api.ErrBadRequest},
		"reason too long":             {"alice", strings.Repeat("x", 501), api.ErrBadRequest},
		"not UTF-8":                   {"alice", "\xff", api.ErrBadRequest},
		"control character":           {"alice", "\x1b[2J", api.ErrBadRequest},
		"direction override":          {"alice", "a\u202eb", api.ErrBadRequest},
		"no target":                   {"", "malware", api.ErrBadRequest},
		"unknown author":              {"nobody", "malware", api.ErrNoAlias},
		"unknown tag":                 {"alice/app:2", "malware", api.ErrNotFound},
		"unknown tag, longest reason": {upstreamTag, strings.Repeat("ü", 500), api.ErrNotFound},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.add("alice/app:1")
			_, err := n.gc.Block(t.Context(), api.BlockRequest{Target: tt.target, Reason: tt.reason})
			expectError(t, err, tt.want)
		})
	}
}
