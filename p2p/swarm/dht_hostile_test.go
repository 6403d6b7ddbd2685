package swarm

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
)

// Only a limited number of valid addresses is used from an oversized DHT response.
func TestMainlineResponseIsBounded(t *testing.T) {
	t.Parallel()
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	var values strings.Builder
	for i := range 5000 {
		values.WriteString("6:" + string([]byte{11, byte(i >> 8), byte(i), 1, byte(i % 2), 0}))
	}
	go func() {
		b := make([]byte, 4096)
		for {
			n, from, err := c.ReadFrom(b)
			if err != nil {
				return
			}
			var length int
			_, rest, _ := bytes.Cut(b[:n], []byte("1:t"))
			_, _ = fmt.Sscanf(string(rest), "%d:", &length)
			_, rest, _ = bytes.Cut(rest, []byte(":"))
			if length > len(rest) {
				continue
			}
			fmt.Fprintf(answerTo{c, from}, "d1:rd2:id20:%020d5:token1:x6:valuesl%see1:t%d:%s1:y1:re", 7, values.String(), length, rest[:length])
		}
	}()
	s := newTown(t).node("asks", func(c2 *Config) {
		c2.AskDHT, c2.DHTListen, c2.DHTBootstrap = true, "127.0.0.1:0", []string{c.LocalAddr().String()}
	})
	heard := 0
	await(t, "an answer", func() bool {
		heard = 0
		return s.AskMainline(t.Context(), [20]byte{1}, 0, func(at netip.AddrPort) {
			if heard++; at.Port() == 0 {
				t.Errorf("heard of %s", at)
			}
		}) == nil
	})
	if heard == 0 || heard > maxResponsePeers {
		t.Errorf("heard of %d addresses", heard)
	}
}

type answerTo struct {
	c  net.PacketConn
	to net.Addr
}

func (a answerTo) Write(b []byte) (int, error) { return a.c.WriteTo(b, a.to) }
