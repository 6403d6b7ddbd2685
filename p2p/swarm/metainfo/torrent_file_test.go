package metainfo

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/anacrolix/torrent/bencode"
)

func TestTorrentFile(t *testing.T) {
	t.Parallel()
	al := newAlbum(t, 540)
	b := TorrentFile(al.info, []string{"http://t/announce", "udp://u:1"}, []string{"http://w/"})
	var file struct {
		Announce     string        `bencode:"announce"`
		AnnounceList [][]string    `bencode:"announce-list"`
		Info         bencode.Bytes `bencode:"info"`
		URLs         []string      `bencode:"url-list"`
	}
	if err := bencode.Unmarshal(b, &file); err != nil {
		t.Fatal(err)
	}
	if file.Announce != "http://t/announce" || len(file.AnnounceList) != 2 || len(file.URLs) != 1 || !bytes.Equal(file.Info, al.info) {
		t.Errorf("got %.300q", b)
	}
	if info, err := ParseTorrentFile(b); err != nil || InfohashOf(info) != al.ih {
		t.Errorf("read back as %.60q, %v", info, err)
	}
}

func TestAddWebSeed(t *testing.T) {
	t.Parallel()
	al := newAlbum(t, 541)
	trackers := []string{"http://t/announce", "udp://u:1"}
	for _, before := range [][]string{nil, {"http://w/"}, {"http://w/", "http://own/"}, {"http://own/"}} {
		got, err := AddWebSeed(TorrentFile(al.info, trackers, before), "http://own/")
		want := []string{"http://own/"}
		if len(before) > 0 && before[0] != want[0] {
			want = append(want, before[0])
		}
		if err != nil || !bytes.Equal(got, TorrentFile(al.info, trackers, want)) {
			t.Errorf("%v: %v, %.200q", before, err, got)
		}
	}
	if _, err := AddWebSeed([]byte("le"), "http://own/"); !errors.Is(err, ErrBadInfo) {
		t.Errorf("a list: %v", err)
	}
}

func FuzzTorrentFile(f *testing.F) {
	f.Add([]byte("d4:infod4:name1:aee"))
	f.Add([]byte("d8:announce1:a4:infole"))
	f.Add([]byte("le"))
	f.Add([]byte(strings.Repeat("l", 5000)))
	f.Fuzz(func(t *testing.T, b []byte) {
		info, err := ParseTorrentFile(b)
		if err == nil && !bytes.Contains(b, info) {
			t.Fatalf("%q is not in the file", info)
		}
		if err != nil && !errors.Is(err, ErrBadInfo) {
			t.Fatalf("unclear error %v", err)
		}
	})
}
