package images

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// ErrExportAborted ends what is handed on where the fetch ended before its verdict.
var ErrExportAborted = errors.New("the fetch ended before the image was accepted")

// StreamingExport hands an image on while it is still on its way: into the Docker Engine, or into an
// archive. It reads blobs as pieces verify, in whatever order they come, and asks for none
// before others. The end of what it writes is withheld until the verdict on all of the image is
// good: without one there is no image. A nil Onward hands nothing on.
//
// It is the Source of what it hands on, and a transport.Arriving.
type StreamingExport struct {
	store     *blobs.Store
	transfers *transfers.Transfers

	ctx       context.Context
	stop      context.CancelCauseFunc
	blobs     map[digest.Digest]image.TorrentBlob
	wants     chan digest.Digest
	export    func(ctx context.Context, root image.Descriptor, src Source) (ExportResult, error)
	started   bool
	fetchDone chan struct{} // closed when nobody brings anything any more
	fetchErr  error         // why, after came
	exportVerdict
	exportOutcome
}

// ExportResult is where an image was handed on to: its name in the Docker Engine, or its id there if
// it has none, and the path that was written.
type ExportResult struct{ Loaded, Exported string }

// exportVerdict is the verdict on all of the image.
type exportVerdict struct {
	decideOnce sync.Once
	accepted   chan struct{} // closed when it is good
}

// exportOutcome is what became of an export.
type exportOutcome struct {
	done chan struct{} // closed when out and err are set
	out  ExportResult
	err  error
}

// NewStreamingExport is for an image of which the documents are not here yet; begin hands it on.
func NewStreamingExport(ctx context.Context, store *blobs.Store, t *transfers.Transfers, begin func(ctx context.Context, root image.Descriptor, src Source) (ExportResult, error)) *StreamingExport {
	h := &StreamingExport{
		store: store, transfers: t, wants: make(chan digest.Digest, 64), export: begin,
		fetchDone: make(chan struct{}), exportVerdict: exportVerdict{accepted: make(chan struct{})}, exportOutcome: exportOutcome{done: make(chan struct{})},
	}
	h.ctx, h.stop = context.WithCancelCause(ctx)
	return h
}

// Wants are blobs that it waits for.
func (h *StreamingExport) Wants() <-chan digest.Digest { return h.wants }

// Start is called when the documents of the image are here.
func (h *StreamingExport) Start(m image.TorrentMap) {
	h.blobs = make(map[digest.Digest]image.TorrentBlob, len(m.Blobs))
	for _, b := range m.Blobs {
		h.blobs[b.Digest] = b
	}
	h.started = true
	go func() {
		defer close(h.done)
		h.out, h.err = h.export(h.ctx, RootOf(m), h)
	}()
}

// FetchDone says that all is here, or why it is not: then it waits for the end, too.
func (h *StreamingExport) FetchDone(err error) {
	if h == nil {
		return
	}
	h.fetchErr = err
	close(h.fetchDone)
	if err != nil {
		h.Abort(err)
	}
}

// Abort ends it without an image, unless it was accepted, and waits for that.
func (h *StreamingExport) Abort(cause error) {
	if h == nil {
		return
	}
	h.decideOnce.Do(func() { h.stop(cause) })
	if h.started {
		<-h.done
	}
	h.stop(nil)
}

// Commit lets it end, and waits for that. ok: it had begun.
func (h *StreamingExport) Commit() (out ExportResult, ok bool, err error) {
	if h == nil || !h.started {
		return ExportResult{}, false, nil
	}
	h.decideOnce.Do(func() { close(h.accepted) })
	<-h.done
	return h.out, true, h.err
}

// Open opens a blob that is here whole.
func (h *StreamingExport) Open(d digest.Digest) (*os.File, error) { return h.store.Open(d) }

// Stat tells the size of a blob that is here whole.
func (h *StreamingExport) Stat(d digest.Digest) (int64, error) { return h.store.Stat(d) }

// Arrive opens a blob of the image, to be read while it arrives.
func (h *StreamingExport) Arrive(d digest.Digest) (io.ReadCloser, error) {
	b, ok := h.blobs[d]
	if !ok {
		return nil, ErrMapMismatch
	}
	select {
	case h.wants <- d:
	default: // it comes when its turn is
	}
	c := h.transfers.OpenPartial(h.ctx, d, b.Size, h.fetchDone, func() error { return h.fetchErr }, func() {})
	c.DisablePriority()
	return c, nil
}

// Accepted waits for the verdict on the whole image. Without a good one it is an
// error.
func (h *StreamingExport) Accepted() error {
	select {
	case <-h.accepted:
		return nil
	case <-h.ctx.Done():
		return context.Cause(h.ctx)
	}
}
