package site

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Values of seekResponse.State: the state of a blob on the responding node.
const (
	BlobComplete    = "whole"  // the node has stored the whole blob
	BlobDownloading = "coming" // the node is downloading the blob from the registry
	blobSeeking     = "asking" // the node is asking nearby nodes for the blob
	blobAbsent      = "no"
)

// seekRequest asks a nearby node whether it has a blob. Offset is how many bytes the sender already has, or
// probeOffset if it does not plan to download. If several nodes want the blob at once, the one with the largest Offset
// downloads it from the registry.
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
		return q, fmt.Errorf("%w: invalid seek request", api.ErrMalformed)
	}
	return q, nil
}

func decodeSeekResponse(b []byte) (seekResponse, error) {
	var a seekResponse
	if err := peers.DecodeStrict(b, &a); err != nil {
		return a, err
	}
	switch a.State {
	case BlobComplete, BlobDownloading, blobSeeking, blobAbsent:
		return a, nil
	}
	return a, fmt.Errorf("%w: unknown blob state", api.ErrMalformed)
}

// downloadRequest is the first line of a download stream. It requests a blob from offset From.
type downloadRequest struct {
	Digest digest.Digest `json:"digest"`
	From   int64         `json:"from"`
	// To is the end of the range, or 0 for the end of the blob.
	To int64 `json:"to,omitempty"`
	// Redirected is set if a tracker or another neighbour sent the downloader to this node.
	Redirected bool `json:"sent"`
	// Sample is set if the holder has asked for one.
	Sample *Sample `json:"sample,omitempty"`
	// Repository is the canonical HOST/REPO for which a member wants the blob. It asks for the blob's origin.
	Repository string `json:"repository,omitempty"`
	// Waive asks for the blob under a waiver, and under no permit.
	Waive bool `json:"waive,omitempty"`
	// Copy is set by a member that stores the blob for the site, and not for a client. See package copies.
	Copy bool `json:"copy,omitempty"`
	// Urgent is set by a member whose container needs the range. Only a holder answers, even if it is busy.
	Urgent bool `json:"urgent,omitempty"`
}

// downloadResponse is the line that precedes a blob's bytes on a stream. Size is the size of the whole blob, or 0 if
// the responder cannot serve it.
type downloadResponse struct {
	Size      int64    `json:"size"`
	Via       string   `json:"by"`               // source peer of relayed bytes; "" if verified or from the registry
	Redirects []string `json:"ask"`              // other peers to try
	Origin    string   `json:"origin,omitempty"` // an access.Origin, if the request has a repository
}

// downloadHeader is a parsed and validated downloadResponse.
type downloadHeader struct {
	size      int64
	via       peer.ID
	said      string // the origin, as text
	redirects []peer.ID
}

// MaxSiteResponse is the maximum size, in bytes, of a nearby node's response to a query. Blobs travel on separate
// streams and are exempt.
const MaxSiteResponse = 64 << 10

const (
	maxLine = 4096 // maximum bytes in a download stream's request or response line
	// maxDownloaders is how many peers may download a blob from one node at a time.
	maxDownloaders = 4
)

var errLongLine = errors.New("line too long")

// readLine returns the next line without its newline. It fails on lines longer than maxLine.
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
	return nil, fmt.Errorf("%w: %w", api.ErrMalformed, errLongLine)
}

func decodeDownloadRequest(line []byte) (downloadRequest, error) {
	var q downloadRequest
	if err := peers.DecodeStrict(line, &q); err != nil {
		return q, err
	}
	if err := image.CheckDigest(q.Digest); err != nil || q.From < 0 || (q.To != 0 && q.To <= q.From) {
		return q, fmt.Errorf("%w: invalid download request", api.ErrMalformed)
	}
	return q, nil
}

func decodeDownloadResponse(line []byte) (downloadHeader, error) {
	var a downloadResponse
	if err := peers.DecodeStrict(line, &a); err != nil {
		return downloadHeader{}, err
	}
	if a.Size < 0 || len(a.Redirects) > maxDownloaders {
		return downloadHeader{}, fmt.Errorf("%w: invalid download response", api.ErrMalformed)
	}
	t := downloadHeader{size: a.Size, said: a.Origin}
	for _, s := range a.Redirects {
		p, err := peer.Decode(s)
		if err != nil {
			return downloadHeader{}, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
		t.redirects = append(t.redirects, p)
	}
	if a.Via != "" {
		p, err := peer.Decode(a.Via)
		if err != nil {
			return downloadHeader{}, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
		t.via = p
	}
	return t, nil
}
