package fetch

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// errExportAborted cancels a streaming export whose fetch ended before the image was verified.
var errExportAborted = errors.New("the fetch ended before the image was accepted")

// A streamingExport writes an image to the Docker Engine or to an archive while it is still downloading. It reads
// blobs as their pieces are verified, without changing the piece order. It withholds the end of its output until the
// whole image is verified, so a rejected image never appears. A nil *streamingExport exports nothing.
//
// It implements [Source] and transport.Arriving.
type streamingExport struct {
	sourceOf  func(image.TorrentMap) Source
	stored    Source // set by Start
	transfers *transfers.Transfers

	ctx       context.Context
	stop      context.CancelCauseFunc
	blobs     map[digest.Digest]image.TorrentBlob
	wants     chan digest.Digest
	export    func(ctx context.Context, root image.Descriptor, src Source) (ExportResult, error)
	started   bool
	fetchDone chan struct{} // closed when the download has ended
	fetchErr  error         // the download's error; valid after fetchDone
	exportVerdict
	exportOutcome
}

// ExportResult holds the name (or ID, if untagged) of an image loaded into Docker, and the path of an exported one.
type ExportResult struct{ Loaded, Exported string }

// exportVerdict signals to a streaming export that the whole image has passed verification.
type exportVerdict struct {
	decideOnce sync.Once
	accepted   chan struct{} // closed when the image is accepted
}

// exportOutcome holds the result of a finished export.
type exportOutcome struct {
	done chan struct{} // closed when out and err are set
	out  ExportResult
	err  error
}

// newStreamingExport returns an export that has not started. [streamingExport.Start] calls begin to write the image,
// and sourceOf for its stored blobs.
func newStreamingExport(
	ctx context.Context, sourceOf func(image.TorrentMap) Source, t *transfers.Transfers,
	begin func(ctx context.Context, root image.Descriptor, src Source) (ExportResult, error),
) *streamingExport {
	h := &streamingExport{
		sourceOf: sourceOf, transfers: t, wants: make(chan digest.Digest, 64), export: begin,
		fetchDone: make(chan struct{}), exportVerdict: exportVerdict{accepted: make(chan struct{})},
		exportOutcome: exportOutcome{done: make(chan struct{})},
	}
	h.ctx, h.stop = context.WithCancelCause(ctx)
	return h
}

// Wants returns a channel of the blobs that the export is waiting for.
func (h *streamingExport) Wants() <-chan digest.Digest { return h.wants }

// Start starts the export in the background. The image's manifests and configs must be stored.
func (h *streamingExport) Start(m image.TorrentMap) {
	h.blobs = make(map[digest.Digest]image.TorrentBlob, len(m.Blobs))
	for _, b := range m.Blobs {
		h.blobs[b.Digest] = b
	}
	h.stored, h.started = h.sourceOf(m), true
	go func() {
		defer close(h.done)
		h.out, h.err = h.export(h.ctx, seed.RootOf(m), h)
	}()
}

// FetchDone signals the end of the download. If err is not nil, it aborts the export and waits for it to stop.
func (h *streamingExport) FetchDone(err error) {
	if h == nil {
		return
	}
	h.fetchErr = err
	close(h.fetchDone)
	if err != nil {
		h.Abort(err)
	}
}

// Abort cancels the export, unless it was committed, and waits for it to stop.
func (h *streamingExport) Abort(cause error) {
	if h == nil {
		return
	}
	h.decideOnce.Do(func() { h.stop(cause) })
	if h.started {
		<-h.done
	}
	h.stop(nil)
}

// Commit tells the export that the image has passed verification, and waits for the export to finish. ok is false if
// the export never started.
func (h *streamingExport) Commit() (out ExportResult, ok bool, err error) {
	if h == nil || !h.started {
		return ExportResult{}, false, nil
	}
	h.decideOnce.Do(func() { close(h.accepted) })
	<-h.done
	return h.out, true, h.err
}

// Open opens a completely downloaded blob.
func (h *streamingExport) Open(d digest.Digest) (*os.File, error) { return h.stored.Open(d) }

// Stat returns the size of a completely downloaded blob.
func (h *streamingExport) Stat(d digest.Digest) (int64, error) { return h.stored.Stat(d) }

// Arrive opens a blob of the image, to be read while it arrives.
func (h *streamingExport) Arrive(d digest.Digest) (io.ReadCloser, error) {
	b, ok := h.blobs[d]
	if !ok {
		return nil, seed.ErrMapMismatch
	}
	select {
	case h.wants <- d:
	default: // the channel is full, so the blob is downloaded in normal order
	}
	check := transfers.ReadCheck{
		Arriving: func(o access.Origin) bool { return access.Decide(self, "", o) == access.Allow },
		Stored:   func() (*os.File, error) { return h.Open(d) },
	}
	c := h.transfers.OpenPartial(h.ctx, d, b.Size, check, h.fetchDone, func() error { return h.fetchErr }, func() {})
	c.DisablePriority()
	return c, nil
}

// Accepted blocks until the whole image is verified. It returns an error if the export is aborted instead.
func (h *streamingExport) Accepted() error {
	select {
	case <-h.accepted:
		return nil
	case <-h.ctx.Done():
		return context.Cause(h.ctx)
	}
}
