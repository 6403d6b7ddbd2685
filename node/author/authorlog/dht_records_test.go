package authorlog

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestRecords(t *testing.T) {
	t.Parallel()
	a, b := authortest.NewAuthor(t), authortest.NewAuthor(t)
	ih, err := metainfo.ParseInfohash(authortest.FakeInfohash)
	if err != nil {
		t.Fatal(err)
	}
	other, err := metainfo.ParseInfohash(strings.Repeat("0a", 20))
	if err != nil {
		t.Fatal(err)
	}
	first := a.Release(t, "1", authortest.FakeInfohash).Encode()
	second := a.Release(t, "2", authortest.FakeInfohash).Encode()
	broken := bytes.Replace(first, []byte(`"index":1`), []byte(`"index":0`), 1)
	for _, c := range []struct {
		name  string
		key   string
		value []byte
		ok    bool
	}{
		{"its own", peers.RecordKey(ih, a.ID), first, true},
		{"somebody else's infohash", peers.RecordKey(other, a.ID), first, false},
		{"somebody else's name", peers.RecordKey(ih, b.ID), first, false},
		{"broken", peers.RecordKey(ih, a.ID), broken, false},
		{"garbage", peers.RecordKey(ih, a.ID), []byte("garbage"), false},
		{"another namespace", "/pk/" + authortest.FakeInfohash, first, false},
		{"no key", "", first, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if err := (Records{}).Validate(c.key, c.value); (err == nil) != c.ok {
				t.Errorf("got %v, want ok %v", err, c.ok)
			}
		})
	}
	if i, err := (Records{}).Select(peers.RecordKey(ih, a.ID), [][]byte{[]byte("garbage"), first, second, first}); err != nil || i != 2 {
		t.Errorf("selected %d, %v; want the latest, 2", i, err)
	}
	if _, err := (Records{}).Select(peers.RecordKey(ih, b.ID), [][]byte{first}); err == nil {
		t.Error("selected a foreign record")
	}
	refuse := errors.New("seen otherwise")
	if err := (Records{Check: func(*ledger.Proved) (*ledger.Entry, error) { return nil, refuse }}).Validate(peers.RecordKey(ih, a.ID), first); !errors.Is(err, refuse) {
		t.Errorf("a record that contradicts what was seen: %v", err)
	}
}
