package images

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// Readme is the README of an image, signed by its author.
type Readme struct {
	Digest string `json:"digest"` // of the text
	Author string `json:"author"`
	Entry  uint64 `json:"entry"` // entry of the author's log that signs the digest
	Size   int64  `json:"size"`  // in bytes
	Text   string `json:"text"`  // Markdown
}

// Read gives the README of a release, wherever it is.
func (r *Documents) Read(ctx context.Context, rec index.Record) (Readme, error) {
	s, err := r.Of(ReadmeKind, rec.Author, rec.Digest)
	if err != nil {
		return Readme{}, fmt.Errorf("looking up the README: %w", err)
	}
	name := r.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag)
	if s == nil {
		return Readme{}, fmt.Errorf("%w: %s has no README", problem.ErrNotFound, name)
	}
	b, err := r.Get(ctx, *s, rec.Infohash)
	if err != nil {
		return Readme{}, fmt.Errorf("getting the README of %s: %w", name, err)
	}
	return Readme{Digest: s.Document.Digest.String(), Author: string(s.Author), Entry: s.Entry, Size: s.Document.Size, Text: string(b)}, nil
}

// Here gives the README of a release if it is on this disk, and else "". It asks nobody.
func (r *Documents) Here(author ledger.AuthorID, image digest.Digest) (string, error) {
	s, err := r.Of(ReadmeKind, author, image)
	if s == nil || err != nil {
		return "", err
	}
	b, err := r.kept(s.Kind, s.Author, s.Image, s.Document.Digest)
	return string(b), err
}

// Shown names the README of a release, or is nil.
func (r *Documents) Shown(rec index.Record) (*logs.AttestedContent, error) {
	s, err := r.Of(ReadmeKind, rec.Author, rec.Digest)
	if s == nil || err != nil {
		return nil, err
	}
	return &logs.AttestedContent{MediaType: s.Document.MediaType, Digest: s.Document.Digest.String(), Size: s.Document.Size}, nil
}

// Get gives a document that is here, or at a peer.
func (r *Documents) Get(ctx context.Context, s SignedDocument, infohash string) ([]byte, error) {
	b, err := r.kept(s.Kind, s.Author, s.Image, s.Document.Digest)
	if b != nil || err != nil {
		return b, err
	}
	t, leave, err := r.ask(s, infohash)
	if err != nil {
		return nil, err
	}
	defer leave()
	select {
	case <-t.Done:
		return t.Of.document, t.Err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// answer is what a peer gave.
type answer struct {
	mu       sync.Mutex
	document []byte
	asked    int
}

var errNobody = fmt.Errorf("%w: no node that can be reached has it now", problem.ErrNotFound)

// ask has peers asked in the background, and joins whoever waits for it already.
func (r *Documents) ask(s SignedDocument, infohash string) (t *transfers.Task[*answer], leave func(), err error) {
	if r.Net == nil {
		return nil, nil, problem.ErrOffline
	}
	if r.IsPaused() {
		return nil, nil, problem.ErrPaused
	}
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return nil, nil, err
	}
	key := s.Kind.keyOf(s.Author, s.Image) + "/" + s.Document.Digest.String()
	return r.asking.Join(key, func() *answer { return &answer{} }, func(ctx context.Context, t *transfers.Task[*answer]) error {
		ctx, cancel := context.WithTimeout(ctx, askFor)
		defer cancel()
		a := t.Of
		r.Peers.EachPeer(ctx, peers.InfohashKey(ih), func(p peer.ID) {
			b, err := r.askPeer(ctx, p, s)
			a.mu.Lock()
			defer a.mu.Unlock()
			a.asked++
			if err == nil && a.document == nil {
				a.document = b
				cancel()
			}
		}, func() bool {
			a.mu.Lock()
			defer a.mu.Unlock()
			return a.asked > 0
		})
		if a.document == nil {
			return errNobody
		}
		if err := r.keep(context.WithoutCancel(ctx), s, a.document); err != nil {
			r.log.Warn("cannot save a document of an image", "kind", s.Kind.name, "image", s.Image, "err", err)
		}
		return nil
	})
}

// ReadmeRequest asks for a document about an image, which an author signed.
type ReadmeRequest struct {
	Image  digest.Digest `json:"image"`
	Author string        `json:"author"`
	Digest digest.Digest `json:"digest"` // of the document
}

func (r *Documents) askPeer(ctx context.Context, p peer.ID, s SignedDocument) ([]byte, error) {
	began := time.Now()
	b, err := r.Net.Request(ctx, p, s.Kind.op, peers.Encode(ReadmeRequest{Image: s.Image, Author: string(s.Author), Digest: s.Document.Digest}))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) != s.Document.Size || s.Document.Digest.Algorithm().FromBytes(b) != s.Document.Digest {
		r.Peers.Blame(p, reputation.BadPiece)
		return nil, fmt.Errorf("%w: the bytes are not %s", problem.ErrGarbage, s.Document.Digest)
	}
	r.Peers.Praise(p, s.Document.Size, time.Since(began))
	return b, nil
}

// Answer gives a document that is kept here, unless its author takes the image back, or it is blocked.
func (r *Documents) Answer(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q ReadmeRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	author, err := ledger.ParseAuthorID(q.Author)
	if err = errors.Join(err, image.CheckDigest(q.Image), image.CheckDigest(q.Digest)); err != nil {
		return nil, fmt.Errorf("%w: %w", problem.ErrGarbage, err)
	}
	var b []byte
	for _, kind := range kinds {
		if b == nil && err == nil {
			b, err = r.kept(kind, author, q.Image, q.Digest)
		}
	}
	if err != nil || b == nil || r.Trust.IsFrozen(author) || r.Trust.CheckStands(author, q.Image) != nil || r.Trust.IsReleaseBlocked(author, q.Image) {
		return nil, errors.Join(problem.ErrNotFound, err)
	}
	return b, nil
}
