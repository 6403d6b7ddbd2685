package site

import (
	"bufio"
	"bytes"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const aDigest = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// Accepted neighbour messages have a canonical encoding and valid digests.
func FuzzQuestions(f *testing.F) {
	f.Add([]byte(`{"digest":"` + aDigest + `","at":5}`))
	f.Add([]byte(`{"digest":"` + aDigest + `","at":-1}`))
	f.Add([]byte(`{"digest":"` + aDigest + `","from":5,"sent":true}`))
	f.Add([]byte(`{"digest":"` + aDigest + `","from":0,"sent":false,"sample":{"at":-7,"sum":"` + aDigest + `"}}`))
	f.Add([]byte(`{"state":"whole","at":0}`))
	f.Add([]byte(`{"size":7,"by":"12D3KooWGVoz2gua6GDFAkVFz6njFucdfzjvNf7G2YQnpaRSG9Zc","ask":["12D3KooWGVoz2gua6GDFAkVFz6njFucdfzjvNf7G2YQnpaRSG9Zc"]}`))
	f.Add([]byte(`{"size":-1,"by":"","ask":null}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if q, err := decodeSeekRequest(b); err == nil && (image.CheckDigest(q.Digest) != nil || q.Offset < probeOffset || !bytes.Equal(peers.Encode(q), b)) {
			t.Errorf("%q is read as %+v", b, q)
		}
		if q, err := decodeDownloadRequest(b); err == nil && (image.CheckDigest(q.Digest) != nil || q.From < 0) {
			t.Errorf("%q is read as %+v", b, q)
		}
		if a, err := decodeSeekResponse(b); err == nil && a.State == "" {
			t.Errorf("%q is read as %+v", b, a)
		}
		if a, err := decodeDownloadResponse(b); err == nil && (a.size < 0 || len(a.redirects) > maxDownloaders) {
			t.Errorf("%q is read as %+v", b, a)
		}
		s := &Site{deps: Deps{Net: offline.Network{}}}
		if _, err := s.HandleSeek(t.Context(), "", b); (err == nil) != validSeek(b) {
			t.Errorf("%q is answered with %v", b, err)
		}
	})
}

func validSeek(b []byte) bool { _, err := decodeSeekRequest(b); return err == nil }

// readLine requires a newline, and consumes nothing after it.
func FuzzLine(f *testing.F) {
	f.Add("{}\nrest")
	f.Add(strings.Repeat("x", maxLine+1))
	f.Fuzz(func(t *testing.T, s string) {
		r := bufio.NewReaderSize(strings.NewReader(s), maxLine)
		line, err := readLine(r)
		want, _, ends := strings.Cut(s, "\n")
		if ends = ends && len(want) < maxLine; (err == nil) != ends || err == nil && string(line) != want {
			t.Errorf("%q begins with %q, %v", s, line, err)
		}
	})
}
