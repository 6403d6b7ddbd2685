package delta

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"math"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/image/gzipchunks"
)

// An asker first sends the direct request PatchOp or GzipOp. It then opens a stream with StreamMagic and the layer's digest
// as a line. Each request is a byte and a number, and each response is a length and that many bytes. Numbers have 4 bytes,
// big-endian. A holder that is still working repeats the length stillWorking.
const (
	// GzipOp asks whether a peer lists a gzip layer.
	GzipOp = "gzip-chunks"
	// StreamMagic is the first byte of the stream.
	StreamMagic = 'z'

	askProbe  = 'p' // that many zeros
	askSample = 's' // empty if the layer has no list
	askList   = 'l' // from that offset; after askSample
	askRanges = 'r' // that many bytes of packed ranges follow; the response has those parts of the layer
	askMake   = 'M' // a patchQuery of that many bytes follows; the response is a patchOffer, once the patch is made
	askPatch  = 'P' // a patchRange of that many bytes follows; the response has that part of the patch

	lengthSize   = 4
	stillWorking = math.MaxUint32
	// heartbeatInterval is the time between two stillWorking. A holder ends a stream after maxSilence.
	heartbeatInterval, maxSilence = 2 * time.Second, 15 * time.Second
	// askerTimeout is how long an asker may read its bases between two requests.
	askerTimeout = 5 * time.Minute
	maxRequests  = 12 // other than for ranges
	// A request has up to maxRanges ranges, each of at most maxShortRange bytes. The swarm is better at longer ones, but
	// needs a message for each.
	maxRanges, maxShortRange = 1 << 14, 32 << 10
)

// Members is what a [Server] needs to know about the members of the node's site. Package site implements it.
type Members interface {
	// MayRead reports whether p is a member that may read the stored blob d, as part of a registry's repository.
	MayRead(p peer.ID, repository string, d digest.Digest) bool
	// NoteSlowLink records that member p has found its link to this node slow enough for a patch.
	NoteSlowLink(p peer.ID)
}

// A Server gives peers the patches, lists and ranges with which they update their layers.
type Server struct {
	updater *Updater
	members Members
	mayGive func(peer.ID, digest.Digest) bool
	streams chan peerStream
}

type peerStream struct {
	peer peer.ID
	conn net.Conn
}

// NewServer returns a Server for the layers of u, which serves streams while [Server.Run] runs. mayGive reports
// whether a peer may learn of a released layer.
func NewServer(u *Updater, members Members, mayGive func(peer.ID, digest.Digest) bool) *Server {
	return &Server{updater: u, members: members, mayGive: mayGive, streams: make(chan peerStream)}
}

// HandleGzip answers [GzipOp].
func (s *Server) HandleGzip(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	if !s.updater.listsGzip(ctx, digest.Digest(req)) {
		return nil, api.ErrNotFound
	}
	return nil, nil
}

func (u *Updater) listsGzip(ctx context.Context, d digest.Digest) bool {
	return u.gzip.lists.dir != "" && image.CheckDigest(d) == nil && u.isServed(ctx, d) && u.IsGzip(d)
}

// ServeStream answers the requests on a stream, whose first byte has been read. The swarm limits the number of streams.
func (s *Server) ServeStream(from peer.ID, stream net.Conn) {
	select {
	case s.streams <- peerStream{from, stream}:
	case <-time.After(heartbeatInterval): // the node is stopping
		_ = stream.Close()
	}
}

// Run serves the streams of [Server.ServeStream] until ctx ends.
func (s *Server) Run(ctx context.Context) {
	var streams sync.WaitGroup
	defer streams.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case stream := <-s.streams:
			streams.Go(func() { s.serve(ctx, stream.peer, &idleConn{Conn: stream.conn, timeout: maxSilence}) })
		}
	}
}

func (s *Server) serve(ctx context.Context, from peer.ID, c *idleConn) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	r := bufio.NewReaderSize(c, 256)
	line, _, err := r.ReadLine()
	d := digest.Digest(line)
	if !s.mayGive(from, d) {
		return
	}
	for left := maxRequests; left > 0 && err == nil; {
		var q [1 + lengthSize]byte
		if _, err := io.ReadFull(r, q[:]); err != nil {
			return
		}
		what, n := q[0], int64(binary.BigEndian.Uint32(q[1:]))
		if what == askMake || what == askPatch {
			err = s.servePatch(ctx, from, c, what, io.LimitReader(r, min(n, MaxPatchMessage)))
		} else {
			err = s.updater.answerList(ctx, c, d, what, &io.LimitedReader{R: r, N: n})
		}
		if what != askRanges {
			left--
		}
	}
}

// answerList answers a request about the list of gzip layer d. The limit of body is the request's number.
func (u *Updater) answerList(ctx context.Context, c *idleConn, d digest.Digest, what byte, body *io.LimitedReader) error {
	if !u.listsGzip(ctx, d) {
		return api.ErrNotFound
	}
	switch what {
	case askProbe:
		return respond(c, zeros{}, min(body.N, gzipchunks.MaxProbe))
	case askSample:
		err := u.sendSample(ctx, c, d)
		c.timeout = askerTimeout
		return err
	case askList:
		return u.sendList(c, d, body.N)
	case askRanges:
		return u.sendRanges(c, d, body)
	}
	return api.ErrMalformed
}

func sendHeartbeat(w io.Writer) error { return binary.Write(w, binary.BigEndian, uint32(stillWorking)) }

func (u *Updater) sendSample(ctx context.Context, w io.Writer, d digest.Digest) error {
	stop := repeat(ctx, heartbeatInterval, func() { _ = sendHeartbeat(w) })
	_, sample, err := u.gzipList(ctx, d, u.gzip.peerWork)
	if stop(); err != nil {
		sample = nil
	}
	return respond(w, bytes.NewReader(sample), int64(len(sample)))
}

// sendList sends from the cache, so that slow askers hold no memory.
func (u *Updater) sendList(w io.Writer, d digest.Digest, offset int64) error {
	f, err := os.Open(u.gzip.lists.path(d))
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	length := max(0, info.Size()-offset)
	return respond(w, io.NewSectionReader(f, offset, length), length)
}

func (u *Updater) sendRanges(w io.Writer, d digest.Digest, request io.Reader) error {
	f, err := u.deps.Blobs.Open(d)
	if err != nil {
		return err
	}
	defer f.Close()
	packed, readErr := io.ReadAll(io.LimitReader(request, maxRanges*binary.MaxVarintLen64))
	runs, err := gzipchunks.UnpackRuns(packed, math.MaxInt64) // a read past the end fails
	if readErr != nil || err != nil || len(runs) == 0 || len(runs) > maxRanges || slices.ContainsFunc(runs, isLong) {
		return api.ErrMalformed
	}
	out, buffer := bufio.NewWriterSize(w, maxShortRange), make([]byte, maxShortRange)
	_ = binary.Write(out, binary.BigEndian, uint32(lengthOf(runs))) // the next write fails too
	for _, run := range runs {
		n, err := f.ReadAt(buffer[:run.To-run.From], run.From)
		if err == nil {
			_, err = out.Write(buffer[:n])
		}
		if err != nil {
			return err
		}
	}
	return out.Flush()
}

func isLong(run chunks.Run) bool { return run.To-run.From > maxShortRange }

func lengthOf(runs []chunks.Run) (n int64) {
	for _, run := range runs {
		n += run.To - run.From
	}
	return n
}

func respond(w io.Writer, body io.Reader, length int64) error {
	header := bytes.NewReader(binary.BigEndian.AppendUint32(nil, uint32(length)))
	_, err := io.CopyN(w, io.MultiReader(header, body), lengthSize+length)
	return err
}

// repeat calls f after each interval, until stop has returned.
func repeat(ctx context.Context, interval time.Duration, f func()) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for retry.Sleep(ctx, interval) {
			f()
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// An idleConn fails a read or write that takes longer than timeout. A trickle counts as silence.
type idleConn struct {
	net.Conn
	timeout  time.Duration
	received int64
	waited   time.Duration // since the last full progressStep
}

func (c *idleConn) Read(b []byte) (int, error) {
	began := time.Now()
	_ = c.SetReadDeadline(began.Add(c.timeout - c.waited)) // the read fails too
	n, err := c.Conn.Read(b)
	c.waited += time.Since(began)
	if n == len(b) || c.received%progressStep+int64(n) >= progressStep {
		c.waited = 0
	}
	c.received += int64(n)
	return n, err
}

func (c *idleConn) Write(b []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(c.timeout)) // the write fails too
	return c.Conn.Write(b)
}
