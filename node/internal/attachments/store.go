// Package attachments keeps small documents that entries of logs name by their digests, and carries them between nodes.
//
// A paper is a file <home>/<kind>/<hex of its SHA-256>. It is no record of the database, so that nothing of it stays when it is removed.
//
//	<kind> {"digest":"sha256:…","insist":true}  → its bytes
//
// Readers pass papers on. So the node that wrote one gives it a few times, and from then on only to those who insist, because
// they found it nowhere else.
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
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// ErrCorrupt says that the file of a paper is not what its name says.
var ErrCorrupt = errors.New("the file was changed")

// maxOwnServes is how often a node gives its own paper to those who do not insist.
const maxOwnServes = 3

// Config says which papers a shelf has.
type Config struct {
	Home string
	Kind string // names the directory, and the operation of the direct protocol
	Max  int    // bytes of one
	// MayServe says whether peers get a paper that is here, and whether this node wrote it. Nil: all, and none.
	MayServe func(d digest.Digest) (gives, isOwn bool)
}

// Deps are the dependencies of [Store].
type Deps struct {
	Net   peers.Network // nil offline
	Pause peers.Pause
	Peers *peers.Peers
}

// Store has the papers of one kind.
type Store struct {
	cfg  Config
	deps Deps

	mu     sync.Mutex
	sizes  map[digest.Digest]int64
	bytes  int64
	served map[digest.Digest]int // own ones
}

// Open takes stock.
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
		} else {
			_ = os.Remove(filepath.Join(s.dir(), f.Name())) // half written
		}
	}
	return s, nil
}

func (s *Store) dir() string                 { return filepath.Join(s.cfg.Home, s.cfg.Kind) }
func (s *Store) path(d digest.Digest) string { return filepath.Join(s.dir(), d.Encoded()) }

// Has reports whether a paper is here.
func (s *Store) Has(d digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sizes[d] > 0
}

// Bytes is what all take.
func (s *Store) Bytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes
}

// All are those that are here.
func (s *Store) All() (all []digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for d := range s.sizes {
		all = append(all, d)
	}
	return all
}

// Put has a paper on the disk when it returns.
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
		return d, errdefs.SpaceError(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes += int64(len(b)) - s.sizes[d]
	s.sizes[d] = int64(len(b))
	return d, nil
}

// Get reads a paper. It may be problem.ErrNotFound, or ErrCorrupt.
func (s *Store) Get(d digest.Digest) ([]byte, error) {
	if !s.Has(d) {
		return nil, errdefs.ErrNotFound
	}
	b, err := os.ReadFile(s.path(d))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errors.Join(errdefs.ErrNotFound, s.Remove(d))
	case err == nil && digest.FromBytes(b) != d:
		return nil, fmt.Errorf("%w: %s", ErrCorrupt, s.path(d))
	}
	return b, err
}

// Remove deletes a paper, if it is here.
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

// Operation is how peers ask for papers.
func (s *Store) Operation() peers.Operation {
	return peers.Operation{Name: s.cfg.Kind, MaxAnswer: s.cfg.Max, Answer: s.handle}
}

func (s *Store) handle(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q request
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if !s.Has(q.Digest) || !s.shouldServe(q) {
		return nil, errdefs.ErrNotFound
	}
	b, err := s.Get(q.Digest)
	if err != nil {
		return nil, errdefs.ErrNotFound
	}
	return b, nil
}

func (s *Store) shouldServe(q request) bool {
	if s.cfg.MayServe == nil {
		return true
	}
	gives, isOwn := s.cfg.MayServe(q.Digest)
	if !gives || !isOwn {
		return gives
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.served[q.Digest]++
	return q.Insist || s.served[q.Digest] <= maxOwnServes
}
