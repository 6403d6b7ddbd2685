package blobs

import (
	"math"
	"time"
)

const (
	// refusalTTL is how long the store reports itself as full after it rejected a write for lack of space. Without a
	// time limit, one attempt to store a blob larger than the disk would mark it as full forever.
	refusalTTL = time.Hour
	// minFreeBytes is the free space below which a disk is full regardless of Limits. The database needs that much.
	minFreeBytes = 4 << 20
)

// A refusal records the most recent write that the store rejected because it could not free enough space.
type refusal struct {
	at   time.Time
	need int64 // bytes that must be available for the rejected write to fit
}

// headroom returns how many more bytes of blobs fit within the quota and on the disk. Space taken by unfinished
// uploads and downloads counts as available, so discarding an upload that did not fit does not make the store seem
// less full.
func (u Usage) headroom() int64 {
	room := int64(math.MaxInt64)
	if u.Quota > 0 {
		room = u.Quota - u.Bytes
	}
	if u.Disk > 0 {
		room = min(room, u.Free+u.Staged-u.KeepFree)
	}
	return room
}

// recordRefusal remembers, for IsFull, that a write was rejected because it needed shortfall more bytes than were
// available.
func (s *Store) recordRefusal(shortfall int64) {
	room := s.Usage().headroom()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = refusal{at: time.Now(), need: min(room, math.MaxInt64-shortfall) + shortfall}
}

// IsFull reports whether the disk or the quota is used up, or a write that was refused in the last hour would still
// not fit. Usage alone does not show that, because the store refuses a write before it exceeds a limit.
func (s *Store) IsFull() bool {
	u := s.Usage()
	if u.headroom() <= 0 || (u.Disk > 0 && u.Free < max(u.KeepFree, minFreeBytes)) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.refused.at) < refusalTTL && u.headroom() < s.refused.need
}
