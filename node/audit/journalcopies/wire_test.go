package journalcopies

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func FuzzDecodeRequest(f *testing.F) {
	signed, err := ledger.SignCheckpoint(ledger.Checkpoint{
		Origin: "public/l/bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku/journal/7", Size: 2,
	}, ledgertest.Key(1))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(peers.Encode(request{Checkpoint: string(signed), First: 1, Entries: [][]byte{[]byte("x")}}))
	f.Add(peers.Encode(request{Checkpoint: string(signed), First: 2, Gone: [][]byte{make([]byte, 32)}}))
	f.Add([]byte(`{}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, _ := decodeRequest(b)
		s, p, err := r.part()
		if err == nil && (s.Journal == 0 || s.Author == "" || len(p.Entries) > 0 && p.First+uint64(len(p.Entries)) != s.Size) {
			t.Errorf("%+v, %+v", s, p)
		}
	})
}

func FuzzDecodeAnswer(f *testing.F) {
	f.Add([]byte(`{"size":3}`))
	f.Add([]byte(`{"size":3,"wrong":"changed"}`))
	f.Fuzz(func(t *testing.T, b []byte) { _, _ = decodeResponse(b) })
}

func TestPeersAreChecked(t *testing.T) {
	t.Parallel()
	const id = "12D3KooWBmAwcd4PJNJvfV89HwE48nwkRmAgo8Vy3uQEyNNHBox2"
	for text, ok := range map[string]bool{id: true, "/ip4/192.0.2.1/tcp/4747/p2p/" + id: true, "/ip4/192.0.2.1/tcp/4747": false, "box": false, "": false} {
		if err := CheckPeer(text); (err == nil) != ok {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzPeer(f *testing.F) {
	f.Add("/ip4/192.0.2.1/tcp/4747/p2p/12D3KooWBmAwcd4PJNJvfV89HwE48nwkRmAgo8Vy3uQEyNNHBox2")
	f.Fuzz(func(t *testing.T, s string) {
		if to, err := parseTarget(s); err == nil && to.id == "" {
			t.Errorf("%q leads to nobody", s)
		}
	})
}

func FuzzDecodeSealed(f *testing.F) {
	body := appendField(appendField(nil, peers.Encode(request{Sealed: &api.LockedDay{}})), make([]byte, 60))
	signed, err := ledger.SignCheckpoint(ledger.Checkpoint{Origin: "a/sealed", Size: 1, Root: sha256.Sum256(body)}, ledgertest.Key(1))
	whole := append(appendField(nil, signed), body...)
	if r, _, derr := decodeSealed(whole); err != nil || derr != nil || len(r.Entries) != 1 {
		f.Fatal(r, err, derr)
	}
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, got, err := decodeSealed(b); err == nil && bytes.Equal(got, signed) && !bytes.HasSuffix(b, body) {
			t.Errorf("other entries pass under that signature: %q", b)
		}
	})
}
