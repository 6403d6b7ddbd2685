package hosts

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// PrefixHeader is set once for each element that may precede the author's repositories at a host, such as "alice".
const PrefixHeader = "Dockchain-Author-Prefix"

// HeadPath is the resource of a log, beside its tiles, that has the checkpoint and the notices about the author.
const HeadPath = "head"

// maxLogBytes limits what one [LogReader] downloads. It is held in memory before any quota applies.
const maxLogBytes = 64 << 20

// logIdleTimeout is how long a host may send nothing of a log's resource.
const logIdleTimeout = 15 * time.Second

var errSilent = fmt.Errorf("it did not answer within %v", logIdleTimeout)

// A LogReader fetches the resources of an author's log from a host. It implements tiles.Fetcher, and is not safe for
// concurrent use.
type LogReader struct {
	service *Service
	url     string
	left    int64
}

// Log returns a reader of author's log at domain.
func (s *Service) Log(domain string, author ledger.AuthorID) *LogReader {
	return &LogReader{service: s, url: "https://" + domain + "/ledger/" + string(author) + "/", left: maxLogBytes}
}

// Fetch returns the resource at path. It fails if that has more than limit bytes, or if the host falls silent.
func (r *LogReader) Fetch(ctx context.Context, path string, limit int64) ([]byte, error) {
	stall, ctx := transfers.NewStall(ctx, logIdleTimeout, errSilent)
	defer stall.Cancel(nil)
	var b bytes.Buffer
	body, err := r.service.get(ctx, r.url+path, 0)
	if err == nil {
		defer body.Close()
		_, err = io.Copy(io.MultiWriter(&b, progressWriter{stall}), http.MaxBytesReader(nil, body, min(limit, r.left)))
		r.left -= int64(b.Len())
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", r.url+path, cmp.Or(context.Cause(ctx), err))
	}
	return b.Bytes(), nil
}

// A progressWriter reports each write as progress.
type progressWriter struct{ stall *transfers.Stall }

func (w progressWriter) Write(p []byte) (int, error) {
	w.stall.Progressed()
	return len(p), nil
}

// OpenBlob returns the unverified bytes of blob d in the repository repo at domain, from offset on.
func (s *Service) OpenBlob(ctx context.Context, domain, repo string, d digest.Digest, offset int64) (io.ReadCloser, error) {
	return s.get(ctx, "https://"+domain+"/v2/"+repo+"/blobs/"+d.String(), offset)
}

// get returns the body at url, from offset on. It follows no redirect, because that would ask a stranger.
func (s *Service) get(ctx context.Context, url string, offset int64) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	want := http.StatusOK
	if offset > 0 {
		req.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
		want = http.StatusPartialContent
	}
	res, err := s.deps.Transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode == want {
		return res.Body, nil
	}
	defer res.Body.Close()
	err = fmt.Errorf("%s answers %d %s", req.URL.Host, res.StatusCode, response.Read(res).Reason)
	switch res.StatusCode {
	case http.StatusNotFound:
		return nil, fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	case http.StatusUnauthorized, http.StatusForbidden:
		return nil, fmt.Errorf("%w: %w", fs.ErrPermission, err)
	}
	return nil, err
}
