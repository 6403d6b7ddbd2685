package mirror

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// What a node has of a blob.
const (
	blobComplete    = "whole"  // it is here
	blobDownloading = "coming" // it is being brought from its registry
	blobSeeking     = "asking" // its neighbours are being asked
	blobAbsent      = "no"
)

// seekRequest asks for a blob. At is how much of it the asker has: of those who ask at the
// same moment, who has most goes on; -1 is of who does not want it yet.
type seekRequest struct {
	Digest digest.Digest `json:"digest"`
	Offset int64         `json:"at"`
}

type seekResponse struct {
	State  string `json:"state"`
	Offset int64  `json:"at"`
}

func decodeSeekRequest(b []byte) (seekRequest, error) {
	var q seekRequest
	if err := peers.DecodeStrict(b, &q); err != nil {
		return q, err
	}
	if err := image.CheckDigest(q.Digest); err != nil || q.Offset < probeOffset {
		return q, fmt.Errorf("%w: no question for a blob", errdefs.ErrMalformed)
	}
	return q, nil
}

func decodeSeekResponse(b []byte) (seekResponse, error) {
	var a seekResponse
	if err := peers.DecodeStrict(b, &a); err != nil {
		return a, err
	}
	switch a.State {
	case blobComplete, blobDownloading, blobSeeking, blobAbsent:
		return a, nil
	}
	return a, fmt.Errorf("%w: a state that there is not", errdefs.ErrMalformed)
}

// downloadRequest begins a stream.
type downloadRequest struct {
	Digest digest.Digest `json:"digest"`
	From   int64         `json:"from"`
	// Redirected says that the one who brings the blob sent the taker here.
	Redirected bool `json:"sent"`
}

// downloadResponse is what comes before the bytes. Size is that of the whole blob, 0 where it is not
// to be had here.
type downloadResponse struct {
	Size      int64    `json:"size"`
	Origin    string   `json:"by"`  // the peer that the bytes are passed on from; "" where they are proven, or the registry's
	Redirects []string `json:"ask"` // peers who may have it
}

// downloadHeader is a downloadResponse that was read.
type downloadHeader struct {
	size      int64
	origin    peer.ID
	redirects []peer.ID
}

// MaxSiteResponse bounds the answers to direct requests, in bytes.
const MaxSiteResponse = 64 << 10

const (
	maxLine = 4096 // bytes
	// maxDownloaders is how many take a blob from one node at a time.
	maxDownloaders = 4
)

var errLongLine = errors.New("a line without an end")

// readLine reads up to the end of a line, and no further where r is a bufio.Reader.
func readLine(r *bufio.Reader) ([]byte, error) {
	for n := 1; n <= maxLine; n++ {
		b, err := r.Peek(n)
		if err != nil {
			if errors.Is(err, io.EOF) && n > 1 {
				err = io.ErrUnexpectedEOF
			}
			return nil, err
		}
		if b[n-1] == '\n' {
			line := append([]byte{}, b[:n-1]...)
			_, err := r.Discard(n)
			return line, err
		}
	}
	return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, errLongLine)
}

func decodeDownloadRequest(line []byte) (downloadRequest, error) {
	var q downloadRequest
	if err := peers.DecodeStrict(line, &q); err != nil {
		return q, err
	}
	if err := image.CheckDigest(q.Digest); err != nil || q.From < 0 {
		return q, fmt.Errorf("%w: no request for a blob", errdefs.ErrMalformed)
	}
	return q, nil
}

func decodeDownloadResponse(line []byte) (downloadHeader, error) {
	var a downloadResponse
	if err := peers.DecodeStrict(line, &a); err != nil {
		return downloadHeader{}, err
	}
	if a.Size < 0 || len(a.Redirects) > maxDownloaders {
		return downloadHeader{}, fmt.Errorf("%w: no answer about a blob", errdefs.ErrMalformed)
	}
	t := downloadHeader{size: a.Size}
	for _, s := range a.Redirects {
		p, err := peer.Decode(s)
		if err != nil {
			return downloadHeader{}, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
		}
		t.redirects = append(t.redirects, p)
	}
	if a.Origin != "" {
		p, err := peer.Decode(a.Origin)
		if err != nil {
			return downloadHeader{}, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
		}
		t.origin = p
	}
	return t, nil
}
