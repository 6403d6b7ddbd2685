package swarm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Many torrents fit into few packets, and none is announced again early.
func TestLocalDiscoveryTellsManyAtOnce(t *testing.T) {
	t.Parallel()
	l := newLSD(&Swarm{})
	for i := range 2*lsdMaxHashesOut + 5 {
		l.add(metainfo.Infohash{byte(i)})
	}
	l.searches[metainfo.Infohash{0xff}] = lsdSearch{}
	now, told := time.Now(), map[metainfo.Infohash]bool{}
	for _, want := range []int{1, lsdMaxHashesOut, lsdMaxHashesOut, 5, 0} {
		hashes, whole := l.due(now, lsdMaxHashesOut)
		if len(hashes) != want {
			t.Fatalf("%d in a packet, want %d", len(hashes), want)
		}
		if b := (lsdMessage{port: 65535, hashes: hashes, cookie: l.cookie, complete: whole, v6: true}).encode(); len(b) > lsdMaxPacket {
			t.Errorf("a packet of %d bytes", len(b))
		}
		if len(told) == 0 && (whole || hashes[0] != (metainfo.Infohash{0xff})) {
			t.Error("what is fetched is not told first, and by itself")
		}
		for _, ih := range hashes {
			if told[ih] {
				t.Errorf("%v is told twice", ih)
			}
			told[ih] = true
		}
	}
	delete(l.searches, metainfo.Infohash{0xff})
	if !l.expedite(metainfo.Infohash{3}) || l.expedite(metainfo.Infohash{3}) || l.expedite(metainfo.Infohash{0xfe}) {
		t.Error("what somebody wants is not told anew, or twice, or is not here")
	}
	if asked, whole := l.due(now, lsdMaxHashesOut); !whole || !slices.Equal(asked, []metainfo.Infohash{{3}}) {
		t.Errorf("where one is wanted %v are told", asked)
	}
	if l.reannounce(metainfo.Infohash{3}, now.Add(time.Second)) || l.reannounce(metainfo.Infohash{3}, now.Add(2*time.Second)) {
		t.Error("a torrent is told twice in a minute")
	}
	if asked, _ := l.due(now.Add(lsdPacketGap), lsdMaxHashesOut); !slices.Equal(asked, []metainfo.Infohash{{3}}) {
		t.Errorf("a minute later %v are told", asked)
	}
	if again, _ := l.due(now.Add(lsdInterval), lsdMaxHashesOut); len(again) != lsdMaxHashesOut {
		t.Errorf("%d are told again", len(again))
	}
}

const someHash = "2f72f9a2268ab3168e5702b9890de00e5d6a7975"

func TestSearchPackets(t *testing.T) {
	t.Parallel()
	ih, err := metainfo.ParseInfohash(someHash)
	if err != nil {
		t.Fatal(err)
	}
	m := lsdMessage{port: 4748, hashes: []metainfo.Infohash{ih, {1}}, cookie: "abc"}
	want := "BT-SEARCH * HTTP/1.1\r\nHost: 239.192.152.143:6771\r\nPort: 4748\r\nInfohash: " + someHash +
		"\r\nInfohash: 01" + strings.Repeat("0", 38) + "\r\ncookie: abc\r\n\r\n\r\n"
	if got := string(m.encode()); got != want {
		t.Errorf("got %q", got)
	}
	if got, ok := parseLSDMessage([]byte(want)); !ok || got.port != m.port || !slices.Equal(got.hashes, m.hashes) || got.cookie != m.cookie {
		t.Errorf("read back as %+v", got)
	}
	m.v6 = true
	if got := string(m.encode()); !strings.Contains(got, "\r\nHost: [ff15::efc0:988f]:6771\r\n") {
		t.Errorf("to the group of IPv6: %q", got)
	}
	m.complete = true
	if got, ok := parseLSDMessage(m.encode()); !ok || !got.complete || len(got.hashes) != 2 {
		t.Errorf("of what is here whole: %+v", got)
	}
	// As others write it.
	if got, ok := parseLSDMessage([]byte("BT-SEARCH * HTTP/1.1\r\nHost: 239.192.152.143:6771\r\nPort: 1\r\nInfohash: " + strings.ToUpper(someHash) + "\r\n\r\n\r\n")); !ok || got.hashes[0] != ih {
		t.Errorf("got %+v", got)
	}
	for _, bad := range []string{
		"", "BT-SEARCH * HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\nPort: 1\r\nInfohash: " + someHash + "\r\n\r\n",
		"BT-SEARCH * HTTP/1.1\r\nPort: 0\r\nInfohash: " + someHash + "\r\n\r\n",
		"BT-SEARCH * HTTP/1.1\r\nPort: 70000\r\nInfohash: " + someHash + "\r\n\r\n",
		"BT-SEARCH * HTTP/1.1\r\nPort: 1\r\nInfohash: 12\r\n\r\n",
		"BT-SEARCH * HTTP/1.1\r\nPort: 1\r\nInfohash: " + someHash,
		"BT-SEARCH * HTTP/1.1\r\nPort: 1\r\n" + strings.Repeat("Infohash: "+someHash+"\r\n", 33) + "\r\n",
		"BT-SEARCH * HTTP/1.1\r\nPort: 1\r\nInfohash: " + someHash + "\r\nx: " + strings.Repeat("y", lsdMaxPacket) + "\r\n\r\n",
	} {
		if m, ok := parseLSDMessage([]byte(bad)); ok {
			t.Errorf("%.80q is read as %+v", bad, m)
		}
	}
}

func FuzzSearch(f *testing.F) {
	f.Add(lsdMessage{port: 1, hashes: []metainfo.Infohash{{1}}, cookie: "x"}.encode())
	f.Add([]byte("BT-SEARCH * HTTP/1.1\r\nPort: 1\r\nInfohash: " + someHash + "\r\n\r\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, ok := parseLSDMessage(b)
		if !ok {
			return
		}
		again, ok := parseLSDMessage(m.encode())
		if len(m.encode()) <= lsdMaxPacket && (!ok || again.port != m.port || !slices.Equal(again.hashes, m.hashes)) {
			t.Fatalf("%+v is read again as %+v", m, again)
		}
	})
}
