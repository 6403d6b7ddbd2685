package metainfo

import (
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestMagnetOf(t *testing.T) {
	t.Parallel()
	al := newAlbum(t, 542)
	size := int64(len(al.flat))
	file := TorrentFile(al.info, []string{"http://t/announce", "wss://no", "udp://u:1"}, []string{"http://w/", "ftp://no/"})
	want := Magnet{Infohash: al.ih, Name: al.name, Size: size, Trackers: []string{"http://t/announce", "udp://u:1"}, WebSeeds: []string{"http://w/"}}
	var mailed strings.Builder
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(file)), 76) {
		mailed.Write(append(line, "\r\n"...))
	}
	for name, b := range map[string][]byte{
		"as written":      file,
		"with a line end": append(slices.Clone(file), "\r\n"...),
		"of a mail":       []byte(mailed.String()),
	} {
		got, err := MagnetOf(b)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	one, err := MagnetOf([]byte("d8:announce8:http://t4:info" + string(al.info) + "8:url-list9:http://w/e"))
	if err != nil || !slices.Equal(one.Trackers, []string{"http://t"}) || !slices.Equal(one.WebSeeds, []string{"http://w/"}) {
		t.Errorf("one tracker and one web seed: %v, %v", one, err)
	}
	for name, test := range map[string]struct {
		file string
		want error
	}{
		"a web page":     {"<html>not found</html>", ErrBadInfo},
		"saved as UTF-8": {strings.ToValidUTF8(string(file), "\ufffd"), ErrBadInfo},
		"cut":            {string(file[:len(file)/2]), ErrBadInfo},
		"empty":          {"", ErrBadInfo},
		"no info":        {"d8:announce8:http://te", ErrBadInfo},
		"version 2":      {"d4:infod9:file treede12:meta versioni2e4:name1:a12:piece lengthi16384eee", ErrUnknownHash},
	} {
		if _, err := MagnetOf([]byte(test.file)); !errors.Is(err, test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzMagnetOf(f *testing.F) {
	f.Add([]byte("d8:announce8:http://t4:infod6:lengthi3e4:name1:a12:piece lengthi16384e6:pieces20:aaaaaaaaaaaaaaaaaaaae8:url-list9:http://w/e"))
	f.Add([]byte("ZDQ6aW5mb2RlZQ=="))
	f.Add([]byte(strings.Repeat("l", 5000)))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := MagnetOf(b)
		if err != nil {
			if !errors.Is(err, ErrBadInfo) && !errors.Is(err, ErrUnknownHash) {
				t.Fatalf("unclear error %v", err)
			}
			return
		}
		again, err := ParseMagnet(m.String())
		if diff := cmp.Diff(m, again); len(m.String()) <= maxMagnet && (err != nil || diff != "") {
			t.Fatalf("%s: %v (-first +again):\n%s", m, err, diff)
		}
	})
}
