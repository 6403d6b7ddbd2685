package blobs

import (
	"math"
	"time"
)

const (
	// refusalTTL is how long a refused write keeps the store full. Without a limit, one blob that is larger than the
	// disk would do so for ever.
	refusalTTL = time.Hour
	// minFreeBytes is the free space below which a disk is full regardless of Limits. The database needs that much.
	minFreeBytes = 4 << 20
)

// A refusal is the last write for which no space could be freed.
type refusal struct {
	at   time.Time
	need int64 // the headroom at which it would have fit
}

// headroom returns how many bytes would fit if nothing were staged. So it does not grow when a refused upload is
// dropped.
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

// recordRefusal records that a write lacked shortfall bytes.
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
	if u.headroom() <= 0 || u.Disk > 0 && u.Free < max(u.KeepFree, minFreeBytes) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.refused.at) < refusalTTL && u.headroom() < s.refused.need
}
