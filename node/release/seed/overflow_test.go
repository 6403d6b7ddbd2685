package seed

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
)

func TestOverflowDropsLeastRecentlyUsed(t *testing.T) {
	t.Parallel()
	o := newOverflow(2 * (overflowEntryBytes + 1))
	for _, d := range []digest.Digest{"a", "b", "a", "c"} {
		o.add(d, []byte(d))
	}
	if got := o.blobs.Keys(); !slices.Equal(got, []digest.Digest{"a", "c"}) || o.free != 0 {
		t.Errorf("it has %v and %d free bytes", got, o.free)
	}
}

func TestDocumentWithoutSpace(t *testing.T) {
	t.Parallel()
	l := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	s, ctx, d := newTestSeeder(t, l), t.Context(), digest.FromString("{}")
	l.Blobs.SetLimits(blobs.Limits{Quota: 1}, nil)
	if err := s.PutDocument(ctx, d, []byte("[]")); !errors.Is(err, blobs.ErrDigestMismatch) {
		t.Errorf("wrong bytes: %v", err)
	}
	if err := s.PutDocument(ctx, d, []byte("{}")); !api.IsFull(err) {
		t.Errorf("right bytes: %v", err)
	}
	for allows, want := range map[bool]error{true: nil, false: access.ErrWithheld} {
		gate := s.GateTo(func(context.Context, digest.Digest) bool { return allows })
		if _, err := s.OpenDocument(ctx, gate, stranger, "", d); !errors.Is(err, want) {
			t.Errorf("opening: %v, want %v", err, want)
		}
	}
	l.Blobs.SetLimits(blobs.Limits{}, nil)
	if err := errors.Join(s.FlushDocument(ctx, d), l.Blobs.Verify(ctx, d)); err != nil || s.InOverflow(d) {
		t.Errorf("it did not move into the store: %v", err)
	}
}
