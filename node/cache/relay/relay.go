package relay

import (
	"hash/maphash"
	"io"
	"os"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// relayChunk is how many bytes each checksum of a Relay covers, and the most that it sends at a time.
const relayChunk = 256 << 10

// A Relay is the [blobfetch.Store] of a memoryDownload. It lets neighbours read the download, each through a
// Reader. They get recent bytes from the window, and earlier ones from the file that containerd is writing.
//
// That file may belong to another pull, with another login. So the relay keeps a checksum of each chunk that has passed,
// and sends only chunks that match. Their seed is random, so a registry cannot aim at a collision.
type Relay struct {
	size, capacity int64
	openIngest     func() (*os.File, bool)

	mu      sync.Mutex
	window  *blobfetch.Window // nil once its memory is released, which is after the download's end
	origin  *access.Origin    // of all bytes; nil before the first
	written int64             // all bytes up to here have arrived
	oldest  int64             // the bytes before this may have left the window
	sums    chunkSums
	readers map[*Reader]bool // a reader that is removed fails
	stopped bool
	changed chan struct{} // closed and replaced when readers may have something to do
}

// New returns the Relay for job. openIngest opens containerd's file of the blob, if there is one.
func New(job blobfetch.Job, window *blobfetch.Window, openIngest func() (*os.File, bool)) *Relay {
	return &Relay{
		size:       job.Size,
		capacity:   job.Window,
		openIngest: openIngest,
		window:     window,
		readers:    map[*Reader]bool{},
		changed:    make(chan struct{}),
	}
}

func (m *Relay) ReadAt(b []byte, off int64) (int, error) { return m.window.ReadAt(b, off) }
func (m *Relay) Wake() <-chan struct{}                   { return m.window.Wake() }

func (m *Relay) Write(b []byte, off int64, now blobfetch.Progress) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.notify()
	if err := m.window.Write(b, off, now); err != nil {
		return err
	}
	m.oldest = max(m.oldest, off+int64(len(b))-m.capacity)
	if off == m.written {
		n, _ := m.sums.Write(b) // a hash never fails
		m.written += int64(n)
	}
	return m.advance(now.Have.End(0))
}

// advance adds the bytes up to end, which have arrived out of order, to the checksums. The caller holds mu.
func (m *Relay) advance(end int64) (err error) {
	if end > m.written {
		_, err = io.Copy(&m.sums, io.NewSectionReader(m.window, m.written, end-m.written))
		m.written = end
	}
	if m.written == m.size {
		m.sums.endChunk()
	}
	return err
}

// Discard also ends all readers, because they may have sent wrong bytes.
func (m *Relay) Discard(keep blobfetch.Set) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.notify()
	clear(m.readers)
	m.written, m.sums = 0, chunkSums{}
	if err := m.window.Discard(keep); err != nil {
		return err
	}
	return m.advance(keep.End(0))
}

// Demand keeps the window from sliding past the readers that hold it.
func (m *Relay) Demand() blobfetch.Demand {
	m.mu.Lock()
	defer m.mu.Unlock()
	d := m.window.Demand()
	d.IsRelayed = len(m.readers) > 0
	if m.capacity < m.size {
		d.Readers[0].From = min(d.Readers[0].From, m.heldFrom())
	}
	return d
}

// heldFrom returns the first byte that a reader holds in the window, or the blob's size. The caller holds mu.
func (m *Relay) heldFrom() int64 {
	from, now := m.size, time.Now()
	for r := range m.readers {
		if r.mayHold && r.off >= m.oldest && now.Before(r.holdsUntil) {
			from = min(from, r.off)
		}
	}
	return from
}

func (m *Relay) notify() {
	close(m.changed)
	m.changed = make(chan struct{})
}

// AddOrigin must be called before bytes from o are written.
func (m *Relay) AddOrigin(o access.Origin) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.origin != nil {
		o = access.Mix(*m.origin, o)
	}
	m.origin = &o
	return nil
}

// OriginOr returns the origin of all bytes so far, or expected if there are none.
func (m *Relay) OriginOr(expected access.Origin) access.Origin {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.origin == nil {
		return expected
	}
	return *m.origin
}

// Length returns the number of bytes that have arrived in order.
func (m *Relay) Length() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.written
}

func (m *Relay) hasReaders() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.readers) > 0
}

// hasStart reports whether a new reader could begin with the first byte.
func (m *Relay) hasStart() bool {
	r := m.Open(0, false)
	if r != nil {
		r.Close()
	}
	return r != nil
}

// releaseWindow lets go of the window unless a reader holds it, and reports whether it did.
func (m *Relay) releaseWindow() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.heldFrom() < m.size {
		return false
	}
	m.window, m.oldest = nil, m.size
	return true
}

// Stop ends all readers, and lets go of the window. The download must have ended.
func (m *Relay) Stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.readers)
	m.window, m.stopped = nil, true
	m.notify()
}

// chunkSums computes a checksum of each relayChunk that is written to it. They take 32 KiB for each GiB.
type chunkSums struct {
	all     []uint64
	hash    maphash.Hash
	pending int // bytes in hash
}

func (s *chunkSums) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n, _ := s.hash.Write(rest[:min(len(rest), relayChunk-s.pending)]) // a hash never fails
		rest, s.pending = rest[n:], s.pending+n
		if s.pending == relayChunk {
			s.endChunk()
		}
	}
	return len(b), nil
}

func (s *chunkSums) endChunk() {
	if s.pending > 0 {
		s.all, s.pending = append(s.all, s.hash.Sum64()), 0
		s.hash.Reset()
	}
}

// matches reports whether chunk is the one that was written at offset off.
func (s *chunkSums) matches(chunk []byte, off int64) bool {
	i := off / relayChunk
	return i < int64(len(s.all)) && s.all[i] == maphash.Bytes(s.hash.Seed(), chunk)
}
