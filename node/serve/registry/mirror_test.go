package registry

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// troubled is a fake service whose images of other registries fail.
type troubled struct {
	*fakeServices
	pull error // of manifests; nil: they come
	open error // of blobs
	at   int64 // read fails there, with read
	read error
}

func (f *troubled) Pull(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	if f.pull != nil {
		return transfers.Pulled{}, f.pull
	}
	return f.fakeServices.Pull(ctx, req)
}

func (f *troubled) OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	if f.open != nil {
		return nil, f.open
	}
	c, err := f.fakeServices.OpenContent(ctx, name, d)
	if err != nil || f.read == nil {
		return c, err
	}
	return &breaking{Content: c, ctx: ctx, at: f.at, err: f.read}, nil
}

// breaking is a blob that comes up to a byte.
type breaking struct {
	transfers.Content
	ctx context.Context
	at  int64
	err error
}

// errHangs: nothing comes any more, until somebody gives up.
var errHangs = errors.New("hangs")

func (b *breaking) Read(p []byte) (int, error) {
	off, err := b.Seek(0, io.SeekCurrent)
	if err != nil {
		return 0, err
	}
	if off < b.at {
		return b.Content.Read(p[:min(int64(len(p)), b.at-off)])
	}
	if errors.Is(b.err, errHangs) {
		<-b.ctx.Done()
		return 0, context.Cause(b.ctx)
	}
	return 0, b.err
}

// doors are the ways by which clients ask for an image of quay.io.
func doors(f *fixture) map[string]func(path string) string {
	mirror := httptest.NewServer(f.registry.Mirror("quay.io"))
	f.t.Cleanup(mirror.Close)
	return map[string]func(string) string{
		"ns":     func(path string) string { return f.server.URL + "/v2/org/app/" + path + "?ns=quay.io" },
		"mirror": func(path string) string { return mirror.URL + "/v2/org/app/" + path },
		"name":   func(path string) string { return f.server.URL + "/v2/quay.io/org/app/" + path },
		"both":   func(path string) string { return f.server.URL + "/v2/quay.io/org/app/" + path + "?ns=quay.io" }, // override_path
	}
}

// Mirror clients get 404, so that they fall back to the upstream registry at once. Direct clients get the real error.
func TestMirrorClientsFallBack(t *testing.T) {
	t.Parallel()
	revoked := &api.RejectedError{Verdict: ledger.Verdict{Reasons: []ledger.Reason{{Text: "The author takes it back."}}}}
	for _, tt := range []struct {
		err                  error
		own, manifests, blob int // status by name; as a mirror
	}{
		{api.ErrNotFound, 404, 404, 404},
		{api.ErrUpstreamDenied, 403, 404, 404},
		{api.ErrUpstreamLimited, 429, 404, 404},
		{api.ErrUpstream, 502, 502, 404},
		{api.ErrTimeout, 404, 404, 404},
		{transfers.ErrBusy, 429, 404, 404},
		{api.ErrPaused, 503, 404, 404},
		{api.ErrOffline, 503, 404, 404},
		{api.ErrNoSpace, 507, 404, 404},
		{api.ErrStorageQuota, 403, 404, 404},
		{errors.New("a fault"), 500, 404, 404},
		{revoked, 403, 403, 403},
	} {
		t.Run(tt.err.Error(), func(t *testing.T) {
			t.Parallel()
			ex := &troubled{fakeServices: newFakeServices(), pull: fmt.Errorf("pulling: %w", tt.err), open: tt.err}
			f := newFixture(t, withServices(ex))
			for door, url := range doors(f) {
				manifests, blob := tt.manifests, tt.blob
				if door == "name" {
					manifests, blob = tt.own, tt.own
				}
				a := f.do("GET", url("manifests/1.0"), nil)
				if a.status != manifests {
					t.Errorf("%s: a manifest is answered %d %s, want %d", door, a.status, a.body, manifests)
				}
				if after := a.header.Get("Retry-After"); after != "" && after != "0" {
					t.Errorf("%s: podman waits %s s for a manifest, five times", door, after)
				}
				if a := f.do("HEAD", url("manifests/1.0"), nil); a.status != manifests {
					t.Errorf("%s: HEAD of a manifest is answered %d, want %d", door, a.status, manifests)
				}
				if a := f.do("GET", url("manifests/1.0"), nil, "Dockchain-Only", "yes"); a.status != tt.own {
					t.Errorf("%s: whoever asks nobody else is answered %d %s, want %d", door, a.status, a.body, tt.own)
				}
				a = f.do("GET", url("blobs/"+digest.FromString("x").String()), nil)
				if a.status != blob || tt.own != 500 && tt.own != 404 && !strings.Contains(string(a.body), tt.err.Error()) {
					t.Errorf("%s: a blob is answered %d %s, want %d", door, a.status, a.body, blob)
				}
			}
		})
	}
}

// A download that never starts gets an error. One that breaks off is aborted, and the request for the rest gets an
// error.
func TestBlobBeginsOrIsRefused(t *testing.T) {
	t.Parallel()
	img := makeImage(t, strings.Repeat("layer ", 1000))
	var layer digest.Digest
	for d, b := range img.blobs {
		if len(b) == 6000 {
			layer = d
		}
	}
	for _, err := range []error{api.ErrUpstreamDenied, errHangs} {
		t.Run(err.Error(), func(t *testing.T) {
			t.Parallel()
			ex := &troubled{fakeServices: newFakeServices(), read: err}
			ex.release(img, "quay.io/org/app:1.0")
			for _, door := range []string{"ns", "mirror"} {
				f := newFixture(t, func(c *Config) { c.First = 100 * time.Millisecond }, withServices(ex))
				blob := doors(f)[door]("blobs/" + layer.String())
				get := func(ranges string, want int) {
					t.Helper()
					if a := f.do("GET", blob, nil, "Range", ranges); a.status != want {
						t.Errorf("%s: %s of a blob up to byte %d is answered %d, want %d", door, ranges, ex.at, a.status, want)
					}
				}
				ex.at = 0
				get("bytes=0-", 404)
				if a := f.do("HEAD", blob, nil); a.status != 404 {
					t.Errorf("%s: HEAD is answered %d", door, a.status)
				}
				ex.at = 3000
				get("bytes=0-2999", 206)
				if n, cut := f.cut(blob, "bytes=0-"); !cut || n != 3000 {
					t.Errorf("%s: read %d bytes of a blob that breaks off, cut: %t", door, n, cut)
				}
				get("bytes=3000-", 404)
				get("bytes=0-", 404)
			}
		})
	}
}

// containerd 2 requests ranges concurrently. Failing ranges are aborted so that it resumes, because an error status
// would fail its pull.
func TestConcurrentRangesAreAborted(t *testing.T) {
	t.Parallel()
	content := bytes.Repeat([]byte("part"), 1000)
	d := digest.FromBytes(content)
	ex := &troubled{fakeServices: newFakeServices(), at: 1000, read: api.ErrUpstream}
	ex.content[d] = content
	f := newFixture(t, withServices(ex))
	url := f.server.URL + "/v2/org/app/blobs/" + d.String() + "?ns=quay.io"
	f.want(f.do("GET", url, nil, "Range", "bytes=0-999"), 206)
	if n, cut := f.cut(url, "bytes=2000-"); !cut || n != 0 {
		t.Errorf("a part: %d bytes, cut: %t", n, cut)
	}
	f.want(f.do("GET", url, nil, "Range", "bytes=1000-"), 404)
}

// cut gets a range of a blob, and tells how much came and whether it was broken off as
// clients know it.
func (f *fixture) cut(url, ranges string) (int64, bool) {
	f.t.Helper()
	req, err := http.NewRequestWithContext(f.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		f.t.Fatal(err)
	}
	req.Header.Set("Range", ranges)
	res, err := f.server.Client().Do(req)
	if err != nil {
		f.t.Fatal(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusPartialContent {
		f.t.Errorf("%s is answered %s", ranges, res.Status)
	}
	n, err := io.Copy(io.Discard, res.Body)
	return n, errors.Is(err, io.ErrUnexpectedEOF)
}

type unseenBytes struct {
	unverifiedBlob
	n int64
}

func (u unseenBytes) Unseen() int64 { return u.n }

func TestRestartedDownloadIsNotIdle(t *testing.T) {
	t.Parallel()
	for n, want := range map[int64]bool{0: false, 5: true, 10: false, 15: true} {
		p := &idleTimer{content: unseenBytes{n: n}, received: 10}
		if got := p.grew(); got != want {
			t.Errorf("from 10 to %d unverified bytes: grew = %t, want %t", n, got, want)
		}
	}
}

func TestClientsWithFlagsCountAsRemote(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		agent, ns string
		want      access.Fallback
	}{
		{"containers/5.30.0 (github.com/containers/image)", "", access.RemoteFallback},
		{"containerd/2.1.9", "quay.io", access.RemoteFallback},
		{"containerd/2.1.9", "", access.NoFallback},
		{"docker/28.5.2", "quay.io", access.LocalFallback},
	} {
		x := &requestState{req: httptest.NewRequest(http.MethodGet, "/v2/org/app/manifests/1", nil), ns: c.ns}
		x.req.RemoteAddr = "127.0.0.1:40000"
		x.req.Header.Set("User-Agent", c.agent)
		if got := x.fallback(); got != c.want {
			t.Errorf("%s for %q: got %d", c.agent, c.ns, got)
		}
	}
}
