package seed

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// usedKey is the database key prefix for the last-use times of images. The root digest follows it.
const usedKey = "used/"

// accessTimes buffers the last-use times of images until they are saved.
type accessTimes struct {
	mu sync.Mutex
	at map[digest.Digest]time.Time
}

// Touch records that an image is being used now. FlushAccessTimes saves the time.
func (s *Seeder) Touch(root digest.Digest) { s.TouchAt(root, s.deps.Clock.Now()) }

// TouchAt records an earlier use of an image, unless there has been another since.
func (s *Seeder) TouchAt(root digest.Digest, at time.Time) {
	s.accessTimes.mu.Lock()
	defer s.accessTimes.mu.Unlock()
	if s.accessTimes.at == nil {
		s.accessTimes.at = map[digest.Digest]time.Time{}
	}
	if last := s.accessTimes.at[root]; last.Before(at) || last.After(s.deps.Clock.Now()) {
		s.accessTimes.at[root] = at
	}
}

// RecordUpload counts the sending of blob d as a use. to is "" if the receiver is not a node.
func (s *Seeder) RecordUpload(to peer.ID, d digest.Digest) {
	if s.deps.OnUpload != nil {
		s.deps.OnUpload(to, d)
	}
}

// OnUploading is [Seeder.RecordUpload] for the torrent of a layer or an image.
func (s *Seeder) OnUploading(to string, ih metainfo.Infohash) {
	id, _ := peer.Decode(to) // a standard client has none
	if d, ok := s.Inventory.LayerBlob(ih); ok {
		s.RecordUpload(id, d)
	} else if hold, ok := s.Inventory.Complete(ih); ok {
		s.RecordUpload(id, hold.Map.Image.Digest)
	}
}

// LastAccess returns the later of two times: the last recorded use of the image root, and the argument named
// otherwise.
func (s *Seeder) LastAccess(root digest.Digest, otherwise time.Time) time.Time {
	s.accessTimes.mu.Lock()
	at, ok := s.accessTimes.at[root]
	s.accessTimes.mu.Unlock()
	if ok {
		return at
	}
	err := s.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(usedKey + root.String())
		if err == nil {
			at, err = DecodeUsed(b)
		}
		return err
	})
	if err != nil || at.Before(otherwise) {
		return otherwise
	}
	return at
}

// DecodeUsed parses a stored last-use time.
func DecodeUsed(b []byte) (time.Time, error) { return time.Parse(time.RFC3339, string(b)) }

// FlushAccessTimes saves the buffered last-use times to the database.
func (s *Seeder) FlushAccessTimes() {
	st := &s.accessTimes
	st.mu.Lock()
	all := maps.Clone(st.at)
	st.mu.Unlock()
	for roots := range slices.Chunk(slices.Collect(maps.Keys(all)), keysPerTxn) {
		err := s.deps.Store.Storage().Update(func(tx kv.Txn) error {
			for _, root := range roots {
				at := all[root].UTC().AppendFormat(nil, time.RFC3339Nano)
				if err := tx.Set(usedKey+root.String(), at); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			s.log.Warn("cannot save when images were used", "err", err)
			return
		}
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	for root, at := range all {
		if st.at[root].Equal(at) {
			delete(st.at, root)
		}
	}
}

// DeleteAccessTime deletes the last-use time of a removed image. A failure only leaves a stale record, and is logged.
func (s *Seeder) DeleteAccessTime(root digest.Digest) {
	s.accessTimes.mu.Lock()
	delete(s.accessTimes.at, root)
	s.accessTimes.mu.Unlock()
	if err := kv.MakeRoom(s.deps.Store.Storage(), func(tx kv.Txn) error { return tx.Delete(usedKey + root.String()) }); err != nil {
		s.log.Warn("cannot remove the record of a removed image", "digest", root, "err", err)
	}
}
