package upstream

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

const digits = "0123456789"

func serveDigits(w http.ResponseWriter, r *http.Request) {
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(digits))
}

func downloadOf(ref Ref, size int) *Download {
	ref.Tag, ref.Digest = "", digest.FromString(digits)
	return &Download{Ref: ref, Size: int64(size)}
}

func wantDigit(t *testing.T, c *Client, d *Download, i int64) {
	t.Helper()
	body, isWhole, err := c.BlobRange(t.Context(), d, i, i+1)
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if b, err := io.ReadAll(body); err != nil || isWhole || string(b) != digits[i:i+1] {
		t.Errorf("byte %d: %q, whole: %t, %v", i, b, isWhole, err)
	}
}

func TestStorageAddressIsReused(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		validFor          int32 // requests
		fixesRange        bool
		registry, storage int32 // requests for ten ranges
	}{
		"lasting":    {10, false, 1, 10},
		"expiring":   {3, false, 4, 13},
		"single-use": {1, false, 10, 10 + maxUnusable},
		"one range":  {10, true, 10, 10 + maxUnusable},
	} {
		var redirects, reads, uses atomic.Int32
		storage := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if reads.Add(1); uses.Add(1) > tt.validFor {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			if tt.fixesRange {
				r.Header.Set("Range", r.URL.RawQuery)
			}
			serveDigits(w, r)
		})
		ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
			redirects.Add(1)
			uses.Store(0)
			http.Redirect(w, r, "http://"+storage.Host+"/?"+r.Header.Get("Range"), http.StatusFound)
		})
		c, d := newClient(t, Config{PerHost: 1}), downloadOf(ref, len(digits))
		for i := range d.Size {
			wantDigit(t, c, d, i)
		}
		if redirects.Load() != tt.registry || reads.Load() != tt.storage {
			t.Errorf("%s: %d requests to the registry and %d to storage", name, redirects.Load(), reads.Load())
		}
	}
}

func TestStorageAddressKeepsItsLogin(t *testing.T) {
	t.Parallel()
	storage := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("storage got the registry's login")
		}
		serveDigits(w, r)
	})
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		http.Redirect(w, r, "http://"+storage.Host, http.StatusFound)
	})
	c, d := newClient(t, Config{}), downloadOf(ref, len(digits))
	ann := login.Identity{Node: true, Client: login.NewClient(ref.Repository(), "Bearer ann")}
	for i := range int64(2) {
		var trace login.Trace
		if wantDigit(t, c.As(ann, &trace), d, i); trace.Sent() != login.SentClient|login.ViaUnverified {
			t.Errorf("range %d has sent %b", i, trace.Sent())
		}
	}
	for _, id := range []login.Identity{{}, {Node: true}} {
		if _, _, err := c.As(id, nil).BlobRange(t.Context(), d, 0, 1); !errors.Is(err, api.ErrRegistryDenied) {
			t.Errorf("%s: %v", id.Key(), err)
		}
	}
}

func TestStorageErrorsOmitSignature(t *testing.T) {
	t.Parallel()
	broken := serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	for _, path := range []string{"/blob", "/%zz"} {
		ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "http://"+broken.Host+path+"?signature=secret")
			w.WriteHeader(http.StatusFound)
		})
		c := newClient(t, Config{Instead: map[string]string{ref.Host: "http://" + ref.Host}})
		_, _, err := c.BlobRange(t.Context(), downloadOf(ref, 1), 0, 1)
		if err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestBlobRangeWithoutRanges(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusOK, http.StatusRequestedRangeNotSatisfiable} {
		ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Range") != "" {
				w.WriteHeader(status)
			}
			fmt.Fprint(w, digits)
		})
		body, isWhole, err := newClient(t, Config{}).BlobRange(t.Context(), downloadOf(ref, len(digits)), 3, 5)
		if err != nil {
			t.Fatal(err)
		}
		if b, err := io.ReadAll(body); err != nil || !isWhole || string(b) != digits {
			t.Errorf("status %d: %q, whole: %t, %v", status, b, isWhole, err)
		}
		body.Close()
	}
}

func TestBlobRangeLimitsClientLogin(t *testing.T) {
	t.Parallel()
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			w.Header().Set("Retry-After", "60")
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		serveDigits(w, r)
	})
	c, d := newClient(t, Config{}), downloadOf(ref, len(digits))
	ann := login.Identity{Node: true, Client: login.NewClient(ref.Repository(), "Bearer ann")}
	if _, _, err := c.As(ann, nil).BlobRange(t.Context(), d, 0, 1); !errors.As(err, new(*RateError)) {
		t.Errorf("got %v, want a RateError", err)
	}
	wantDigit(t, c, d, 0)
}

func TestRangeConnections(t *testing.T) {
	t.Parallel()
	const parallel, large = 4, maxSmallBlob + 1
	for name, tt := range map[string]struct {
		http2, redirects, isChunked bool
		size, want                  int
	}{
		"HTTP/1":         {size: large, want: parallel},
		"chunked":        {isChunked: true, size: large, want: parallel},
		"HTTP/2":         {http2: true, size: large, want: parallel + 1},
		"HTTP/2 storage": {http2: true, redirects: true, size: large, want: parallel + 1},
		"small blob":     {http2: true, size: len(digits), want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			var seen sync.Map
			var conns atomic.Int32
			s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if _, ok := seen.LoadOrStore(r.RemoteAddr, true); !ok {
					conns.Add(1)
				}
				w.Header().Set("Content-Range", "bytes 0-1/*")
				w.WriteHeader(http.StatusPartialContent)
				body := "0"
				if r.Header.Get("Range") == "bytes=0-1" { // BlobRange itself reads the first byte
					body = "01"
				}
				if fmt.Fprint(w, body); tt.isChunked {
					w.(http.Flusher).Flush()
				}
			}))
			s.EnableHTTP2 = tt.http2
			s.StartTLS()
			defer s.Close()
			ref := refOf(t, s)
			if tt.redirects {
				ref = serve(t, http.RedirectHandler(s.URL, http.StatusFound).ServeHTTP)
			}
			c, d := newClient(t, Config{}), downloadOf(ref, tt.size)
			wantDigit(t, c, downloadOf(ref, 1), 0)
			if wantDigit(t, c, d, 0); conns.Load() != 1 {
				t.Error("the first range took a new connection")
			}
			for range 3 {
				var bodies []io.ReadCloser
				for range parallel {
					body, _, err := c.BlobRange(t.Context(), d, 0, 2)
					if err != nil {
						t.Fatal(err)
					}
					bodies = append(bodies, body)
				}
				for _, body := range bodies {
					if _, err := io.ReadFull(body, make([]byte, 2)); err != nil {
						t.Error(err)
					}
					body.Close()
				}
			}
			if got := int(conns.Load()); got != tt.want {
				t.Errorf("%d connections, want %d", got, tt.want)
			}
		})
	}
}
