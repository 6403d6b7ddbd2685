package authorlog

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// plainNet has peers without compression, which take the offer for an unknown log.
type plainNet struct{ *logNet }

func (n plainNet) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	req[len(req)-3]++ // the last byte of the last author
	return n.logNet.Request(ctx, to, op, req)
}

func TestEntriesAreCompressedOnlyOnOffer(t *testing.T) {
	t.Parallel()
	net, authors := newLogNet(t, 1, 40)
	q := reconcile.Pull{MaxBytes: reconcile.MaxPull, Wants: []reconcile.Want{{Author: authors[0].ID}}}
	traffic := func(cfg fixtureConfig) (sent, entries int) {
		parts, err := start(t, authortest.OpenStores(t), cfg).Syncer.RequestParts(t.Context(), "index", q)
		if err != nil || len(parts) != 1 || len(parts[0].Leaves) != 41 {
			t.Fatalf("got %d parts, %v", len(parts), err)
		}
		return int(net.logBytes.Swap(0)), SizeOf(parts[0].Leaves)
	}
	if sent, entries := traffic(fixtureConfig{Net: net}); sent > entries/3 {
		t.Errorf("%d bytes of entries took %d", entries, sent)
	}
	if sent, entries := traffic(fixtureConfig{Net: plainNet{net}}); sent < entries {
		t.Errorf("without an offer, %d bytes of entries took %d", entries, sent)
	}
}

func TestCompressedPartsAreBounded(t *testing.T) {
	t.Parallel()
	zeros := make([]byte, reconcile.MaxPull)
	var unsized bytes.Buffer
	w, err := zstd.NewWriter(&unsized, zstd.WithWindowSize(compressionWindow))
	must(t, err)
	_, err = w.Write(bytes.Repeat(zeros, 3))
	must(t, errors.Join(err, w.Close()))
	for name, bomb := range map[string][]byte{
		"one frame":   w.EncodeAll(bytes.Repeat(zeros, 3), nil),
		"many frames": bytes.Repeat(w.EncodeAll(zeros, nil), 100),
		"no size":     unsized.Bytes(),
	} {
		if _, err := decodeParts(bomb, 1); !errors.Is(err, zstd.ErrDecoderSizeExceeded) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzDecodeCompressedParts(f *testing.F) {
	plain, err := reconcile.EncodeParts([]reconcile.Part{{Size: 1, Leaves: [][]byte{make([]byte, 100)}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(plain)
	f.Add(zstd.EncodeTo(nil, plain))
	f.Fuzz(func(t *testing.T, b []byte) {
		if parts, err := decodeParts(b, 2); err == nil {
			_, err := reconcile.EncodeParts(parts)
			must(t, err)
		}
	})
}
