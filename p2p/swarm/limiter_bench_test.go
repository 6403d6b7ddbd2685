package swarm

import (
	"testing"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// BenchmarkMetered measures the overhead of an unlimited meteredConn on a 256 KiB write to a no-op connection.
func BenchmarkMetered(b *testing.B) {
	block := make([]byte, nodeChunk)
	limits := swarmdefs.Limits{}
	limits.Classes[swarmdefs.Client].Upload = swarmdefs.MinRate // of others
	for name, l := range map[string]swarmdefs.Limits{"no limit": {}, "a limit of others": limits} {
		b.Run(name, func(b *testing.B) {
			s := &Swarm{limiter: newLimiter(l)}
			m := s.meter(endless{}, true)
			b.SetBytes(int64(len(block)))
			for b.Loop() {
				if _, err := m.Write(block); err != nil {
					b.Fatal(err)
				}
				if _, err := m.Read(block); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
