// Package attachments stores small documents that log entries refer to by digest, and exchanges them with peers.
//
// An attachment is the file <home>/<kind>/<hex of its SHA-256>. It is kept out of the database so that removing it
// leaves nothing behind. Peers request it over the direct protocol:
//
//	<kind> {"digest":"sha256:…","insist":true}  → its bytes
//
// Readers serve what they have fetched. The author's node therefore serves an attachment only a few times, and after
// that only to peers that insist because they found it nowhere else.
package attachments

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// ErrCorrupt means that an attachment's file does not match its digest.
var ErrCorrupt = errors.New("the file was changed")

// maxOwnServes is how many times a node freely serves an attachment that it wrote. Later peers should get it from
// those who already have it. The node serves them only if they set the request's "insist" flag, which means that they
// found it nowhere else.
const maxOwnServes = 3

// Config configures a [Store].
type Config struct {
	Home string
	Kind string // attachment type; also the name of its directory and of its peer request
	Max  int    // largest attachment, in bytes
	// MayServe reports whether peers may have a stored attachment, and whether this node wrote it.
	// If it is nil, all attachments are served without limit.
	MayServe func(d digest.Digest) (allowed, isOwn bool)
}

// Deps are the dependencies of [Store].
type Deps struct {
	Net   peers.Network
	Pause peers.Pause
	Peers *peers.Peers
}

// A Store holds the attachments of one kind and serves them to peers.
type Store struct {
	cfg  Config
	deps Deps

	mu     sync.Mutex
	sizes  map[digest.Digest]int64
	bytes  int64
	served map[digest.Digest]int // how often peers have requested each attachment that this node wrote
}

// Open returns a Store with the attachments on disk. It removes partly written files.
func Open(cfg Config, deps Deps) (*Store, error) {
	s := &Store{cfg: cfg, deps: deps, sizes: map[digest.Digest]int64{}, served: map[digest.Digest]int{}}
	files, err := os.ReadDir(s.dir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range files {
		d := digest.NewDigestFromEncoded(digest.SHA256, f.Name())
		if info, err := f.Info(); err == nil && d.Validate() == nil {
			s.sizes[d], s.bytes = info.Size(), s.bytes+info.Size()
		} else if torn, _ := filepath.Match(".*.part", f.Name()); torn { // a linked folder may hold the user's files
			_ = os.Remove(filepath.Join(s.dir(), f.Name()))
		}
	}
	return s, nil
}

func (s *Store) dir() string                 { return filepath.Join(s.cfg.Home, s.cfg.Kind) }
func (s *Store) path(d digest.Digest) string { return filepath.Join(s.dir(), d.Encoded()) }

// Has reports whether the attachment d is stored.
func (s *Store) Has(d digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sizes[d] > 0
}

// Bytes returns the total size of the stored attachments.
func (s *Store) Bytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes
}

// All returns the digests of the stored attachments, in no particular order.
func (s *Store) All() (all []digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for d := range s.sizes {
		all = append(all, d)
	}
	return all
}

// Put stores b durably and returns its digest.
func (s *Store) Put(b []byte) (digest.Digest, error) {
	d := digest.FromBytes(b)
	err := os.Mkdir(s.dir(), 0o700)
	if err == nil {
		err = durable.SyncDir(s.cfg.Home)
	}
	if err == nil || errors.Is(err, fs.ErrExist) {
		err = durable.Write(s.path(d), b, 0o600)
	}
	if err != nil {
		return d, api.SpaceError(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes += int64(len(b)) - s.sizes[d]
	s.sizes[d] = int64(len(b))
	return d, nil
}

// Get reads and verifies the attachment d. Its errors include [api.ErrNotFound] and [ErrCorrupt].
func (s *Store) Get(d digest.Digest) ([]byte, error) {
	if !s.Has(d) {
		return nil, api.ErrNotFound
	}
	b, err := os.ReadFile(s.path(d))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errors.Join(api.ErrNotFound, s.Remove(d))
	case err == nil && digest.FromBytes(b) != d:
		return nil, fmt.Errorf("%w: %s", ErrCorrupt, s.path(d))
	}
	return b, err
}

// Remove deletes the attachment d, if it is stored.
func (s *Store) Remove(d digest.Digest) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, has := s.sizes[d]; !has {
		return nil
	}
	if err := os.Remove(s.path(d)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.bytes -= s.sizes[d]
	delete(s.sizes, d)
	delete(s.served, d)
	return nil
}

type request struct {
	Digest digest.Digest `json:"digest"`
	Insist bool          `json:"insist,omitempty"`
}

// Operation returns the peer request, with its handler, through which other nodes download the stored attachments.
func (s *Store) Operation() peers.Operation {
	return peers.Operation{Name: s.cfg.Kind, MaxAnswer: s.cfg.Max, Answer: s.handle}
}

func (s *Store) handle(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q request
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if !s.Has(q.Digest) || !s.shouldServe(q) {
		return nil, api.ErrNotFound
	}
	b, err := s.Get(q.Digest)
	if err != nil {
		return nil, api.ErrNotFound
	}
	return b, nil
}

func (s *Store) shouldServe(q request) bool {
	if s.cfg.MayServe == nil {
		return true
	}
	allowed, isOwn := s.cfg.MayServe(q.Digest)
	if !allowed || !isOwn {
		return allowed
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.served[q.Digest]++
	return q.Insist || s.served[q.Digest] <= maxOwnServes
}
