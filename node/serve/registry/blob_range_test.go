package registry

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// rangeRecorder is a fake service with one downloading blob, which records its calls.
type rangeRecorder struct {
	*fakeServices
	*bytes.Reader
	calls []string
}

func (r *rangeRecorder) OpenContent(context.Context, string, digest.Digest) (transfers.Content, error) {
	return r, nil
}

func (r *rangeRecorder) ExpectRange(from, to int64) {
	r.calls = append(r.calls, fmt.Sprint("expect ", from, to))
}

func (r *rangeRecorder) Read(b []byte) (int, error) {
	r.calls = append(r.calls, fmt.Sprint("read ", r.Size()-int64(r.Len())))
	return r.Reader.Read(b)
}

func (r *rangeRecorder) Close() error { return nil }

func TestRangeIsAnnouncedBeforeFirstRead(t *testing.T) {
	t.Parallel()
	d := digest.FromString("blob")
	blob := &rangeRecorder{fakeServices: newFakeServices()}
	h := newFixture(t, withServices(blob)).registry.Handler()
	for _, tt := range []struct {
		method, ranges, ifRange string
		size, from, to          int64
	}{
		{"GET", "", "", 100, 0, 100},
		{"GET", "bytes=10-19", "", 100, 10, 20},
		{"GET", "bytes=10-", "", 100, 10, 100},
		{"GET", "bytes=-10", "", 100, 90, 100},
		{"GET", "bytes=50-59,0-9", "", 100, 50, 60},
		{"GET", "bytes=19-10", "", 100, 0, 100},
		{"GET", "bytes=100-", "", 100, 0, 100},
		{"GET", "bytes=10-19", strconv.Quote(d.String()), 100, 10, 20},
		{"GET", "bytes=10-19", `"other"`, 100, 0, 100},
		{"HEAD", "bytes=10-19", "", 100, 0, 1},
		{"HEAD", "", "", 0, 0, 0},
	} {
		blob.Reader, blob.calls = bytes.NewReader(make([]byte, tt.size)), nil
		req := httptest.NewRequest(tt.method, "/v2/quay.io/org/app/blobs/"+d.String(), nil)
		req.Header.Set("Range", tt.ranges)
		req.Header.Set("If-Range", tt.ifRange)
		h.ServeHTTP(httptest.NewRecorder(), req)
		want := []string{fmt.Sprint("expect ", tt.from, tt.to), fmt.Sprint("read ", tt.from)}
		if tt.ranges == "bytes=50-59,0-9" {
			want = slices.Insert(want, 1, "expect 0 10")
		}
		if len(blob.calls) < len(want) || !slices.Equal(blob.calls[:len(want)], want) {
			t.Errorf("%+v: calls = %q, want %q first", tt, blob.calls, want)
		}
	}
}

// parseRanges agrees with http.ServeContent.
func FuzzParseRanges(f *testing.F) {
	seeds := []string{"5", "-", "--5", "-0", "-500", " 1 - 2 ,", "200-x,5-6", "1-,2-", "1-9223372036854775807"}
	for _, s := range seeds {
		f.Add("bytes=" + s)
	}
	const size = 100
	f.Fuzz(func(t *testing.T, header string) {
		first := append(parseRanges(header, size), byteRange{0, size})[0]
		from, to := first.from, first.to
		if from < 0 || from >= to || to > size {
			t.Fatalf("parseRanges(%q) = %d, %d", header, from, to)
		}
		w, req := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
		req.Header.Set("Range", header)
		http.ServeContent(w, req, "", time.Time{}, bytes.NewReader(make([]byte, size)))
		got, sent := fmt.Sprintf("bytes %d-%d/%d", from, to-1, size), w.Header().Get("Content-Range")
		isSingle := w.Code == http.StatusPartialContent && sent != "" && w.Body.Len() > 0
		if isSingle && got != sent || w.Code == http.StatusOK && to-from != size {
			t.Errorf("parseRanges(%q) = %s, but the response is %d %s", header, got, w.Code, sent)
		}
	})
}
