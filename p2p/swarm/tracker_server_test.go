package swarm

import (
	"bytes"
	"net/netip"
	"strings"
	"testing"

	"github.com/anacrolix/torrent/bencode"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestAnswersAnnouncements(t *testing.T) {
	t.Parallel()
	at := netip.MustParseAddrPort("192.168.1.7:4748")
	here := metainfo.Infohash([]byte("aaaaaaaaaaaaaaaaaa\x00\xff"))
	const question = "GET /announce?info_hash=aaaaaaaaaaaaaaaaaa%00%FF&port=6881&compact=1 HTTP/1.1\r\nHost: "
	for asked, want := range map[string]string{
		question + "192.0.2.1:999\r\n\r\n":                                "5:peers6:\xc0\x00\x02\x01\x03\xe7e", // through a router
		question + "me.example\r\n\r\n":                                   "5:peers6:\xc0\xa8\x01\x07\x12\x8ce",
		question + "[2001:db8::1]:4748\r\n\r\n":                           "6:peers618:\x20\x01\x0d\xb8" + strings.Repeat("\x00", 11) + "\x01\x12\x8ce",
		"GET /announce?info_hash=bbbbbbbbbbbbbbbbbbbb HTTP/1.0\r\n\r\n":   "failure reason",
		"GET /announce?info_hash=b HTTP/1.0\r\n\r\n":                      "failure reason",
		"GET / HTTP/1.1\r\nHost: x\r\n\r\n":                               "404",
		"GET " + strings.Repeat("x", 2*maxAnnounce) + " HTTP/1.1\r\n\r\n": "404",
	} {
		got := string(announceResponse(strings.NewReader(asked), at, func(ih metainfo.Infohash) bool { return ih == here }))
		if !strings.Contains(got, want) {
			t.Errorf("%.200q: %q, want %q", asked, got, want)
		}
	}
}

func FuzzAnnounce(f *testing.F) {
	f.Add("GET /announce?info_hash=aaaaaaaaaaaaaaaaaaaa HTTP/1.1\r\nHost: [::1]:5\r\n\r\n")
	f.Add("GET /announce?info_hash=%ff;& HTTP/1.1\r\nHost: 1.2.3.4:0\r\n\r\n")
	f.Fuzz(func(t *testing.T, asked string) {
		_, r, _ := isAnnounce(strings.NewReader(asked))
		got := announceResponse(r, netip.MustParseAddrPort("[::1]:4748"), func(metainfo.Infohash) bool { return true })
		_, body, ok := bytes.Cut(got, []byte("\r\n\r\n"))
		var answer map[string]any
		if !ok || len(body) > 0 && bencode.Unmarshal(body, &answer) != nil {
			t.Errorf("%q is answered by %q", asked, got)
		}
	})
}
