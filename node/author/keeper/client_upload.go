package keeper

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http/httputil"
	"os"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
)

// A Source has those blobs of an offer that the keeper lacks.
type Source struct {
	Stat func(digest.Digest) (size int64, _ error)
	Open func(digest.Digest) (*os.File, error)
	// Chunks returns the chunk list of a large uncompressed layer, and an error for other blobs.
	Chunks func(context.Context, digest.Digest) (chunks.List, error)
	Gzip   GzipSource
	Report func(done, total int64)
}

// A part is the bytes of one blob that the keeper lacks.
type part struct {
	blob digest.Digest
	runs []chunks.Run
}

func sizeOf(parts []part) (n int64) {
	for _, p := range parts {
		for _, run := range p.runs {
			n += run.To - run.From
		}
	}
	return n
}

func (o Offer) size() (n int64) {
	seen := map[digest.Digest]bool{}
	for _, b := range o.Blobs {
		if !seen[b.Digest] {
			n, seen[b.Digest] = n+b.Size, true
		}
	}
	return n
}

// Upload sends what the keeper lacks of o.
func (s *Session) Upload(ctx context.Context, o Offer, from Source) error {
	usesBases, missing, left := true, int64(0), int64(0)
	upload := func(ctx context.Context) error {
		parts, err := s.negotiate(ctx, o, from, usesBases)
		if err != nil {
			return err
		}
		if n := sizeOf(parts); missing == 0 {
			left = n
		} else if n < left {
			left, s.advances = n, s.advances+1
		}
		missing = max(missing, sizeOf(parts))
		var readErr error
		_, err = s.call(ctx, request{Upload: &struct{}{}}, func(c net.Conn) {
			if len(parts) > 0 {
				metered, release := s.net.Meter(s.Peer.String(), c)
				defer release()
				c = metered
			}
			readErr = from.write(countingWriter{c, &s.Sent}, parts)
		})
		if _, isLocal := errors.AsType[*fs.PathError](readErr); isLocal {
			return readErr
		}
		return err
	}
	err := s.Retry(ctx, upload)
	if errors.Is(err, api.ErrDamaged) { // perhaps an earlier layer or upload on the keeper's disk
		usesBases = false
		err = s.Retry(ctx, upload)
	}
	if err == nil {
		s.uploaded = append(s.uploaded, upload)
		s.Reused += o.size() - missing
	}
	return err
}

// negotiate returns the bytes to send. The keeper can ask only for offered blobs.
func (s *Session) negotiate(ctx context.Context, o Offer, from Source, usesBases bool) (parts []part, _ error) {
	offered, err := s.call(ctx, request{Offer: &o}, nil)
	if err != nil {
		return nil, err
	}
	if len(offered.Missing) > 0 && s.net.Paused() {
		return nil, api.ErrPaused
	}
	for _, d := range offered.Missing {
		i := slices.IndexFunc(o.Blobs, func(b image.Descriptor) bool { return b.Digest == d })
		if i < 0 {
			return nil, fmt.Errorf("%w: it asks for a blob that was not offered", api.ErrMalformed)
		}
		if _, err := from.Stat(d); err != nil {
			return nil, err
		}
		res := response{Runs: []chunks.Run{{To: o.Blobs[i].Size}}}
		arrived := offered.Arrived[d]
		var list chunks.List
		if usesBases && offered.HasBases {
			list, _ = from.Chunks(ctx, d) // without it, the whole blob is sent
		}
		if list != nil {
			res, err = s.call(ctx, request{Match: &match{d, arrived.restOf(list.Encode())}}, nil)
		} else if usesBases && offered.HasGzip && from.Gzip.IsGzip(d) {
			res.Runs, err = s.matchGzip(ctx, o.Blobs[i], from.Gzip, arrived)
		}
		if err != nil {
			return nil, err
		}
		parts, s.Lacked[d] = append(parts, part{d, runsFrom(res.Runs, arrived.Content)}), true
	}
	return parts, nil
}

// write ends the body even after an error, so that the keeper answers.
func (from Source) write(w io.Writer, parts []part) (err error) {
	buffered := bufio.NewWriterSize(w, 64<<10)
	framed := httputil.NewChunkedWriter(buffered)
	z, err := zstd.NewWriter(framed,
		zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(zstdWindow), zstd.WithEncoderCRC(false))
	if err != nil {
		return err
	}
	counted := &progressWriter{w: z, report: from.Report, total: sizeOf(parts)}
	for _, p := range parts {
		if err == nil {
			err = from.copyPart(counted, p)
		}
	}
	return cmp.Or(err, z.Close(), framed.Close(), buffered.Flush())
}

func (from Source) copyPart(w io.Writer, p part) error {
	f, err := from.Open(p.blob)
	if err != nil {
		return err
	}
	defer f.Close()
	buffer := make([]byte, 128<<10)
	for _, run := range p.runs {
		if _, err := io.CopyBuffer(w, io.NewSectionReader(f, run.From, run.To-run.From), buffer); err != nil {
			return err
		}
	}
	return nil
}

type progressWriter struct {
	w           io.Writer
	done, total int64
	report      func(done, total int64)
}

func (p *progressWriter) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	p.done += int64(n)
	p.report(p.done, p.total)
	return n, err
}
