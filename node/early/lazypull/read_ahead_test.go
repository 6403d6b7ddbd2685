package lazypull

import (
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestReadAhead(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		misses      []int
		first, last int // of what the last miss fetches
	}{
		"one small file":         {[]int{50}, 50, 50},
		"scattered small files":  {[]int{10, 30, 50}, 50, 50},
		"one directory":          {[]int{45, 58, 50}, 48, 52},
		"a busy directory":       {[]int{45, 58, 42, 60, 40, 56, 50}, 42, 58},
		"inside a large file":    {[]int{150}, 146, 154},
		"its start":              {[]int{101}, 100, 105},
		"its end":                {[]int{199}, 195, 200},
		"reading it in order":    {[]int{101, 102, 103, 104, 105, 106, 107}, 100, 139},
		"a small file beside it": {[]int{103, 109, 106, 95}, 95, 95},
		"the layer's end":        {[]int{295, 296, 297, 298}, 294, 299},
	} {
		file := layerindex.Extent{From: 100*pieceSize + 512, To: 200*pieceSize + 512}
		r := readAhead{pieceLength: pieceSize, pieces: 300, files: []layerindex.Extent{file}}
		var got []int
		for _, piece := range tt.misses {
			got = append(r.after(piece), piece)
		}
		if slices.Min(got) != tt.first || slices.Max(got) != tt.last || len(got) != tt.last-tt.first+1 {
			t.Errorf("%s: %v, want %d to %d", name, got, tt.first, tt.last)
		}
	}
}

// A read is requested at once, although more is queued ahead than one peer may have in flight.
func TestReadsComeFirst(t *testing.T) {
	t.Parallel()
	d := newDownloader(nil)
	c := &pendingLayer{layout: &metainfo.Layout{PieceLength: pieceSize}, holders: []peer.ID{"holder"}}
	for piece := range 100 {
		d.enqueue(c, piece)
	}
	asked, _, _ := d.next("holder", nil)
	d.enqueueRead(c, 70, nil)
	if more, _, _ := d.next("holder", asked); len(asked) != requestWindow/pieceSize || len(more) != 1 || more[0].piece != 70 {
		t.Errorf("%d pieces in flight, and then %v", len(asked), more)
	}
}
