package swarm

import (
	"fmt"
	"io"
	"testing"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// BenchmarkTrustedLiars reports the mean and maximum number of corrupt pieces that a peer can deliver after some valid
// ones. Rounds in which it gets too few requests are skipped.
//
//	go test -run '^$' -bench TrustedLiars -benchtime 10x ./p2p/swarm
func BenchmarkTrustedLiars(b *testing.B) {
	for _, clients := range []bool{false, true} {
		for _, right := range []int64{1, 16, 64} {
			b.Run(fmt.Sprintf("clients=%t/right=%d", clients, right), func(b *testing.B) {
				bl := newBlob(b, 400, 64<<20)
				var garbage, most, rounds float64
				for b.Loop() {
					asked := askedFor{right: right * metainfo.PieceLength(0)}
					lateLiar(b, bl, clients, &asked)
					if asked.right <= 0 {
						lies := asked.lies()
						garbage, most = garbage+lies, max(most, lies)
						rounds++
					}
				}
				b.ReportMetric(garbage/max(rounds, 1), "pieces")
				b.ReportMetric(most, "most")
			})
		}
	}
}

// lies is how many pieces it was asked for, parts of some together.
func (a *askedFor) lies() float64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	blocks := 0
	for _, of := range a.blocks {
		blocks += len(of)
	}
	return float64(blocks) * standardChunk / float64(metainfo.PieceLength(0))
}

// lateLiar has a node fetch from an honest peer and one that begins to lie.
func lateLiar(t testing.TB, bl blob, clients bool, asked *askedFor) {
	t.Helper()
	tn := newTown(t)
	bob, liar, honest := tn.node("bob"), tn.node("liar", ordinary), tn.node("honest", ordinary)
	wrong := bl.source()
	wrong.Open = func() (io.ReaderAt, io.Closer, error) {
		return inverted{bl.reader().(io.ReaderAt), bl.name, asked}, io.NopCloser(nil), nil
	}
	liar.shelf.put(bl.info, wrong)
	honest.shelf.put(bl.info, bl.source())
	job := bl.job(t, "liar", "honest")
	if clients {
		job.Peers, job.Addrs = nil, []string{liar.Addr(), honest.Addr()}
	}
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
}
