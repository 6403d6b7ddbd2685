package registry

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// getBlob handles GET and HEAD requests for a blob, including range requests.
func (r *Registry) getBlob(x *requestState) (err error) {
	d, err := parseDigest(x.last)
	if err != nil {
		return err
	}
	client := x.req.Context()
	idle := r.newIdleTimer(x)
	defer idle.stop()
	x.client.Reads = x.req.Method == http.MethodGet
	defer func() { x.finishRead(err) }()
	c, close, err := r.findBlob(x, d)
	if err != nil {
		return err
	}
	defer close() // read-only
	idle.watch(c)
	size, err := c.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	_, isStored := c.(*os.File)
	x.trackRead(size, isStored)
	x.w.clearDeadlines()
	ranges := responseRanges(x.req, d, size)
	if arriving, ok := c.(rangeExpecter); ok {
		for _, want := range ranges {
			arriving.ExpectRange(want.from, want.to)
		}
	}
	who := newReaderKey(x.req.RemoteAddr, x.repo.name, d)
	if !isStored && !isSizeProbe(x.req, c) {
		if err := r.rangeReaders.begin(client, who, c, ranges[0].from, r.Now(), idle); err != nil {
			return err
		}
	}
	h := x.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Vary", "Accept-Encoding")
	setDigest(h, d)
	setOllamaBlobLocation(x)
	if isStored && x.client.Reads {
		defer r.Blobs.Sending(d, x.client.Machine())()
	}
	if err := r.sendBlob(x, c, size, idle); err != nil {
		// Hanging up is normal: containerd ends each part of a layer so. After a retraction, the next attempt works.
		if client.Err() == nil && !errors.Is(err, transfers.ErrRetracted) {
			r.rangeReaders.recordAbort(who, r.Now())
		}
		if x.req.Context().Err() == nil {
			r.log.Warn("sending a blob was cut off", "digest", d, "name", x.repo.name, "err", err)
		}
		if h.Get("Content-Encoding") != "" {
			panic(http.ErrAbortHandler) // without Content-Length, only an abort signals truncation
		}
	}
	if x.w.status < http.StatusBadRequest {
		r.observe(x, event{action: views.ActionPull, mediaType: "application/octet-stream", digest: d, size: size})
	}
	return nil
}

// isSizeProbe reports whether req is a HEAD that can be answered without starting to download c.
func isSizeProbe(req *http.Request, c io.ReadSeeker) bool {
	rests, ok := c.(interface{ Rests() bool })
	return ok && rests.Rests() && req.Method == http.MethodHead
}

// sendBlob writes the requested range of the blob c to the client, compressed if that helps. size is the blob's full
// length in bytes. p times out stalled reads, unless c is a file. Only read errors are returned.
func (r *Registry) sendBlob(x *requestState, c io.ReadSeeker, size int64, p *idleTimer) error {
	f, ok := c.(*os.File)
	if ok {
		if how := r.encoder.selectCoding(x.req, f, size, r.Now()); how != nil {
			return r.sendEncoded(x, f, size, how)
		}
		// Passing the *os.File allows sendfile.
		http.ServeContent(x.w, x.req, "", time.Time{}, f)
		return nil
	}
	w := &watchedReader{ReadSeeker: c, idle: p}
	http.ServeContent(x.w, x.req, "", time.Time{}, w)
	return w.err
}

// watchedReader applies an idle timeout to each read, and remembers the read error, which http.ServeContent discards.
type watchedReader struct {
	io.ReadSeeker
	idle *idleTimer
	err  error
}

func (w *watchedReader) Read(b []byte) (int, error) {
	w.idle.restart(1)
	n, err := w.ReadSeeker.Read(b)
	w.endWait(int64(n), err)
	return n, err
}

// NextSection implements sectionReader.
func (w *watchedReader) NextSection() (*os.File, int64, error) {
	blob, ok := w.ReadSeeker.(sectionReader)
	if !ok {
		return nil, 0, nil
	}
	w.idle.restart(1)
	f, n, err := blob.NextSection()
	w.endWait(n, err)
	return f, n, err
}

func (w *watchedReader) endWait(n int64, err error) {
	if w.idle.stop(); n > 0 {
		w.idle.onData()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
}

// countServed makes the response x add the bytes that it sends to the node's statistics. It is for content from peers
// or upstream registries, not for content that was pushed here. cached says whether the content was already on disk.
func (r *Registry) countServed(x *requestState, cached bool) {
	x.w.count = r.Counter.Gives(x.repo.name, cached)
}

// isDamaged reports whether stored blob d fails its digest check. Call it before telling a client that it need not
// push d.
func (r *Registry) isDamaged(x *requestState, d digest.Digest) bool {
	x.w.clearDeadlines()
	return errors.Is(r.Blobs.CheckCached(x.req.Context(), d, nil), blobs.ErrDigestMismatch)
}

// findBlob opens blob d from the pushed repository, or else from a released or upstream image of that name. It also
// returns a function that closes the blob.
func (r *Registry) findBlob(x *requestState, d digest.Digest) (io.ReadSeeker, func() error, error) {
	repo := x.repo
	if repo.writable() {
		_, ok, gone, err := r.repositories.linked(repo.name, d)
		if err != nil {
			return nil, nil, err
		}
		if ok && x.req.Method == http.MethodGet { // a HEAD may be part of pushing another image
			if err := r.refuseBlocked(repo, d); err != nil {
				return nil, nil, err
			}
		}
		if x.req.Method == http.MethodHead && (ok || repo.owner == ownMine) && r.isDamaged(x, d) {
			return nil, nil, noBlob(d.String())
		}
		if ok {
			if _, err := r.Blobs.Use(d); err != nil { // keeps the blob until the client pushes its manifest
				return nil, nil, err
			}
			f, err := r.openPushed(x, d)
			if err != nil {
				return nil, nil, err
			}
			return f, f.Close, nil
		}
		if gone || repo.owner == ownLocal {
			return nil, nil, noBlob(d.String())
		}
	}
	c, err := r.openPulled(x, d)
	switch {
	case errors.Is(err, api.ErrNotFound), errors.Is(err, api.ErrNoBlob):
		return nil, nil, noBlob(d.String())
	case err != nil:
		return nil, nil, err
	}
	f := transfers.CompleteFile(c)
	r.countServed(x, f != nil)
	if f != nil {
		return f, c.Close, nil
	}
	return c, c.Close, nil
}

// openPushed opens a blob or manifest that was pushed to x's repository.
func (r *Registry) openPushed(x *requestState, d digest.Digest) (*os.File, error) {
	return r.pushed.Open(x.req.Context(), x.who, x.repo.name, d)
}
