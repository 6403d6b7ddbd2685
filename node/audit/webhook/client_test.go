package webhook

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func newClient(t *testing.T, cfg Config) *Client {
	t.Helper()
	c, err := NewClient(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.CloseIdleConnections)
	return c
}

// post sends r to a server that answers with handler.
func post(t *testing.T, cfg Config, r Request, handler http.HandlerFunc) (Response, error) {
	t.Helper()
	srv := httptest.NewServer(handler)
	defer srv.Close()
	cfg.URL = srv.URL
	return newClient(t, cfg).Post(t.Context(), r)
}

func TestPostHeaders(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		cfg  Config
		want http.Header
	}{
		"defaults": {
			Config{},
			http.Header{"Content-Type": {"text/plain"}, "User-Agent": {"Go-http-client/1.1"}, "Authorization": nil},
		},
		"user agent": {Config{UserAgent: "dockchain/1"}, http.Header{"User-Agent": {"dockchain/1"}}},
		"repeated":   {Config{Headers: http.Header{"x-a": {"1", "2"}}}, http.Header{"X-A": {"1", "2"}}},
		"overrides are signed": {
			Config{UserAgent: "dockchain/1", Headers: http.Header{"content-type": {"a/b"}, "user-agent": {"mine"}}},
			http.Header{"Content-Type": {"a/b"}, "User-Agent": {"mine"}, "Signature": {"signed a/b"}},
		},
		"token wins": {
			Config{Token: "secret", Headers: http.Header{"Authorization": {"Basic x"}}},
			http.Header{"Authorization": {"Bearer secret"}},
		},
	} {
		sign := func(r *http.Request) { r.Header.Set("Signature", "signed "+r.Header.Get("Content-Type")) }
		req := Request{ContentType: "text/plain", Body: []byte("event"), Sign: sign}
		res, err := post(t, tt.cfg, req, func(w http.ResponseWriter, r *http.Request) {
			for key, want := range tt.want {
				if diff := cmp.Diff(want, r.Header[key]); diff != "" {
					t.Errorf("%s: header %s (-want +got):\n%s", name, key, diff)
				}
			}
			body, _ := io.ReadAll(r.Body)
			fmt.Fprintf(w, "%s %s", r.Method, body)
		})
		if want := "POST event"; err != nil || string(res.Body) != want {
			t.Errorf("%s: Post = %q, %v, want %q", name, res.Body, err, want)
		}
	}
}

func TestPostStatus(t *testing.T) {
	t.Parallel()
	for code, want := range map[int]string{
		200: "<nil>",
		204: "<nil>",
		302: "it answered 302 Found",
		307: "it answered 307 Temporary Redirect",
		400: "it answered 400 Bad Request",
		503: "it answered 503 Service Unavailable",
	} {
		res, err := post(t, Config{}, Request{}, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/" {
				t.Errorf("Post followed a %d redirect", code)
			}
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(code)
		})
		if res.StatusCode != code || fmt.Sprint(err) != want {
			t.Errorf("Post = %d, %v, want %d, %s", res.StatusCode, err, code, want)
		}
	}
}

func TestPostLimitsResponse(t *testing.T) {
	t.Parallel()
	large := fmt.Sprintf("%0*d", 2*maxResponseBytes, 0)
	res, err := post(t, Config{}, Request{}, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, large) })
	if err != nil || len(res.Body) != maxResponseBytes {
		t.Errorf("large body: Post = %d bytes, %v, want %d bytes", len(res.Body), err, maxResponseBytes)
	}
	res, err = post(t, Config{}, Request{}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X", large)
	})
	if err == nil || res.StatusCode != 0 {
		t.Errorf("large header: Post = %d, %v, want 0 and an error", res.StatusCode, err)
	}
}

func TestPostTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		conn, silent := net.Pipe()
		defer silent.Close()
		c := newClient(t, Config{URL: "http://endpoint.test", Timeout: 5 * time.Second})
		c.http.Transport = &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		}
		start := time.Now()
		_, err := c.Post(t.Context(), Request{})
		if elapsed := time.Since(start); !errors.Is(err, context.DeadlineExceeded) || elapsed != 5*time.Second {
			t.Errorf("Post = %v after %v, want a timeout after 5s", err, elapsed)
		}
	})
}

func TestCA(t *testing.T) {
	t.Parallel()
	srv := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer srv.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw})
	if _, err := newClient(t, Config{URL: srv.URL, CA: ca}).Post(t.Context(), Request{}); err != nil {
		t.Errorf("with the server's CA: %v", err)
	}
	_, err := newClient(t, Config{URL: srv.URL}).Post(t.Context(), Request{})
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); !ok {
		t.Errorf("with the system's roots: got %v, want a verification error", err)
	}
	for _, ca := range []string{"", "not PEM"} {
		if _, err := NewClient(Config{CA: []byte(ca)}); err == nil {
			t.Errorf("NewClient accepted the CA %q", ca)
		}
	}
}
