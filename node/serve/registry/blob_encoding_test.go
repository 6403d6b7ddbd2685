package registry

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/press"
)

// from has the registry take all clients for ones at another address.
func (f *fixture) from(addr string) {
	h := f.registry.Handler()
	f.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = addr
		h.ServeHTTP(w, r)
	}))
	f.t.Cleanup(f.server.Close)
}

// far is an address for documentation, which no machine has.
const far = "192.0.2.7:1234"

// lines shrink well.
func lines(n int) []byte {
	var b bytes.Buffer
	r := rand.New(rand.NewPCG(1, uint64(n)))
	for b.Len() < n {
		fmt.Fprintf(&b, "%d usr/lib/%x\n", b.Len(), r.Uint32())
	}
	return b.Bytes()[:n]
}

func noise(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(b)
	return b
}

func gzipped(t testing.TB, b []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(b); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// decoded is what a client makes of an answer.
func decoded(t testing.TB, encoding string, b []byte) []byte {
	t.Helper()
	r, err := io.Reader(bytes.NewReader(b)), error(nil)
	switch encoding {
	case "zstd":
		r, err = zstd.NewReader(r)
	case "gzip":
		r, err = gzip.NewReader(r)
	}
	if err == nil {
		b, err = io.ReadAll(r)
	}
	if err != nil {
		t.Fatalf("%s: %v", encoding, err)
	}
	return b
}

// Remote clients get layers in their preferred content coding, if compression helps.
func TestEncoded(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	text, dense, short := lines(3<<20), noise(300_000), lines(minEncodedSize-1)
	zipped := gzipped(t, text)
	for _, b := range [][]byte{text, dense, short, zipped} {
		f.pushBlob("team/app", b)
	}
	f.from(far)
	const containerd = "zstd;q=1.0, gzip;q=0.8, deflate;q=0.5"
	for _, test := range []struct {
		name   string
		b      []byte
		header []string
		want   string
	}{
		{"containerd", text, []string{"Accept-Encoding", containerd}, "zstd"},
		{"Go", text, []string{"Accept-Encoding", "gzip"}, "gzip"},
		{"what does not shrink", dense, []string{"Accept-Encoding", containerd}, "zstd"},
		{"the same in gzip", dense, []string{"Accept-Encoding", "gzip"}, "gzip"},
		{"a short blob", short, []string{"Accept-Encoding", containerd}, ""},
		{"a compressed one", zipped, []string{"Accept-Encoding", containerd}, ""},
		{"docker's identity", text, []string{"Accept-Encoding", "identity"}, ""},
		{"refused", text, []string{"Accept-Encoding", "zstd;q=0, gzip; q=0.000"}, ""},
		{"two lines", text, []string{"Accept-Encoding", "br", "Accept-Encoding", "GZIP;q=0.1"}, "gzip"},
		{"a range", text, []string{"Accept-Encoding", containerd, "Range", "bytes=0-"}, ""},
		{"a part", text, []string{"Accept-Encoding", containerd, "Range", "bytes=1000-1999"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := digest.FromBytes(test.b)
			f.registry.encoder.links.Set(clientOf(&http.Request{RemoteAddr: far}), linkSpeed{}) // loopback is quick
			saved := f.registry.Saved()
			head := f.do("HEAD", "/v2/team/app/blobs/"+d.String(), nil, test.header...)
			got := f.do("GET", "/v2/team/app/blobs/"+d.String(), nil, test.header...)
			for _, is := range []struct {
				answer
				encoding string
			}{{head, ""}, {got, test.want}} {
				h := is.header
				if h.Get("Content-Encoding") != is.encoding || h.Get("Vary") != "Accept-Encoding" || h.Get("Docker-Content-Digest") != d.String() {
					t.Errorf("answered %d %v", is.status, h)
				}
				if length := h.Get("Content-Length"); (length == "") != (is.encoding != "") {
					t.Errorf("the length is said to be %q", length)
				}
				if strings.HasPrefix(h.Get("ETag"), "W/") != (is.encoding != "") {
					t.Errorf("the tag is %s", h.Get("ETag"))
				}
			}
			want := test.b
			if got.status == http.StatusPartialContent {
				var from, to int
				if _, err := fmt.Sscanf(got.header.Get("Content-Range"), "bytes %d-%d/", &from, &to); err != nil {
					t.Fatal(err)
				}
				want = want[from : to+1]
			}
			if !bytes.Equal(decoded(t, test.want, got.body), want) {
				t.Error("these are other bytes")
			}
			if n := f.registry.Saved() - saved; test.want != "" && n != int64(len(test.b)-len(got.body)) || test.want == "" && n != 0 {
				t.Errorf("%d bytes are said to be saved, of %d that are %d now", n, len(test.b), len(got.body))
			}
		})
	}
}

// Local clients get uncompressed responses.
func TestLocalClientsGetNoEncoding(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	d := f.pushBlob("team/app", lines(1<<20))
	if got := f.do("GET", "/v2/team/app/blobs/"+d.String(), nil, "Accept-Encoding", "zstd"); got.header.Get("Content-Encoding") != "" || len(got.body) != 1<<20 {
		t.Errorf("answered %v", got.header)
	}
}

// Blobs are sent uncompressed over a fast link, and compressed once the link slows down.
func TestEncodedLink(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	d := f.pushBlob("team/app", lines(1<<20))
	f.from(far)
	encoding := func() string {
		return f.do("GET", "/v2/team/app/blobs/"+d.String(), nil, "Accept-Encoding", "gzip").header.Get("Content-Encoding")
	}
	client := clientOf(&http.Request{RemoteAddr: far})
	f.registry.encoder.links.Set(client, linkSpeed{true, time.Now()})
	if got := encoding(); got != "" {
		t.Errorf("over a quick link it comes as %q", got)
	}
	f.registry.encoder.links.Set(client, linkSpeed{true, time.Now().Add(-fastLinkTTL)})
	if got := encoding(); got != "gzip" {
		t.Errorf("later it comes as %q", got)
	}
}

// A truncated blob file is detected during an encoded response.
func TestEncodedCutShort(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	b := lines(1 << 20)
	file, err := os.Open(f.registry.Blobs.Path(f.pushBlob("team/app", b)))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, c := range f.registry.encoder.codings {
		x := &requestState{w: newStallWriter(httptest.NewRecorder(), time.Minute), req: httptest.NewRequest(http.MethodGet, "/", nil)}
		if err := f.registry.sendEncoded(x, file, int64(len(b))+1, c); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// Any mix of compressed and uncompressed blocks decodes to the original content.
func FuzzEncoded(f *testing.F) {
	codings, err := newCodings()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(lines(1000), uint8(3), "gzip;q=1")
	f.Add(noise(200_000), uint8(0), "zstd, gzip")
	f.Add([]byte{}, uint8(255), "gzip;q=x,,;")
	f.Fuzz(func(t *testing.T, b []byte, how uint8, header string) {
		if c := codingOf(codings, []string{header}); c != nil && !strings.Contains(strings.ToLower(header), c.name) {
			t.Errorf("%q accepts %s", header, c.name)
		}
		for _, c := range codings {
			a := encodedResponse{coding: c}
			out := append([]byte{}, c.head...)
			rest := b
			for i := 0; len(rest) > 0; i++ {
				n := min(len(rest), 1+len(b)/3)
				a.link = press.Link{Quick: how>>(i%8)&1 == 1}
				out = a.encode(out, rest[:n])
				rest = rest[n:]
			}
			out = c.tail(out, crc32.ChecksumIEEE(b), int64(len(b)))
			if got := decoded(t, c.name, out); !bytes.Equal(got, b) {
				t.Errorf("%s: %s bytes are %d", c.name, strconv.Itoa(len(b)), len(got))
			}
		}
	})
}
