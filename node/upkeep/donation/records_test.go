package donation

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestRecordsSurviveARestart(t *testing.T) {
	t.Parallel()
	var records kv.Mem
	open := func() *Donor {
		d, err := New(Config{}, Deps{Records: &records}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	d, kept, forgotten := open(), metainfo.Infohash{1}, metainfo.Infohash{2}
	if err := errors.Join(d.save(kept, record{Size: 7}), d.save(forgotten, record{Size: 5})); err != nil {
		t.Fatal(err)
	}
	d.Forget(forgotten)
	d = open()
	if count, size := d.Usage(); count != 1 || size != 7 || !d.Has(kept) {
		t.Errorf("records = %v, want only %s with 7 bytes", d.all(), kept)
	}
}
