package journal

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/node/api"
)

// A copy may mix plain and sealed (encrypted) entries. A sealed record stores the plain entry's hash, and replaces the
// entry with
//
//	Day.Seal (8 bytes), Day.Day (4), a CRC-32 of the rest (4), a zero byte, the AES-CTR ciphertext
//
// The zero byte is where a plain entry's JSON starts, which tells the two apart. The IV is the start of the hash,
// which the salt makes unique. The hash also shows whether decryption used the right key. Each day's wrapped key (its
// "lock") is in the file lock-<seal>-<day>.
const (
	sealedHead = saltSize + 1
	dayLength  = 24 * time.Hour
	lockFile   = "lock-%d-%d"
	// maxLock is the maximum size in bytes of the encrypted key for one day's entries. maxLocks is how many such keys
	// a journal replica may store.
	maxLock, maxLocks = 2 << 10, 10_000
)

// DayOf returns the number of UTC days from 1970 to t.
func DayOf(t time.Time) uint32 { return uint32(min(max(t.Unix(), 0)/86400, 1<<24-1)) }

func dayOverlaps(d api.JournalDay, since, until int64) bool {
	return d.Begins().Add(dayLength).UnixMilli() > since && d.Begins().UnixMilli() < until
}

// Keys maps days to the AES keys that decrypt their entries.
type Keys map[api.JournalDay][]byte

func dayOfEntry(leaf []byte) uint32 { return DayOf(timeOfEntry(leaf)) }

// Seal encrypts and returns the leading entries of p that are from the same UTC day. keyOf takes that day, counted
// from 1970, and returns the data needed to recover the day's AES key, and the key itself.
func (p Part) Seal(keyOf func(day uint32) (api.LockedDay, []byte, error)) (Part, error) {
	if len(p.Entries) == 0 {
		return p, nil
	}
	day := dayOfEntry(p.Entries[0])
	locked, key, err := keyOf(day)
	if err != nil {
		return Part{}, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return Part{}, err
	}
	out := Part{First: p.First, Gone: p.Gone, Sealed: &locked}
	for _, leaf := range p.Entries {
		if dayOfEntry(leaf) != day {
			break
		}
		hash, b := tlog.RecordHash(leaf), make([]byte, tlog.HashSize+len(leaf))
		cipher.NewCTR(block, hash[:aes.BlockSize]).XORKeyStream(b[copy(b, hash[:]):], leaf)
		out.Entries = append(out.Entries, b)
	}
	return out, nil
}

// sealedRecord converts an encrypted entry from a Part to its on-disk record.
func sealedRecord(d api.JournalDay, entry []byte) (r record, err error) {
	if n := len(entry) - tlog.HashSize; n <= saltSize || n > maxEntry-sealedHead {
		return r, fmt.Errorf("%w: %d bytes", errBadEntry, n)
	}
	r = record{hash: tlog.Hash(entry), leaf: make([]byte, sealedHead, sealedHead+len(entry)-tlog.HashSize)}
	r.leaf = append(r.leaf, entry[tlog.HashSize:]...)
	binary.BigEndian.PutUint64(r.leaf, d.Seal)
	binary.BigEndian.PutUint32(r.leaf[8:], d.Day)
	binary.BigEndian.PutUint32(r.leaf[12:], r.checksum())
	return r, nil
}

func (r record) isSealed() bool { return len(r.leaf) > sealedHead && r.leaf[saltSize] == 0 }

func (r record) day() api.JournalDay {
	return api.JournalDay{Seal: binary.BigEndian.Uint64(r.leaf), Day: binary.BigEndian.Uint32(r.leaf[8:])}
}

func (r record) checksum() uint32 {
	sum := crc32.Update(crc32.ChecksumIEEE(r.leaf[:12]), crc32.IEEETable, r.hash[:])
	return crc32.Update(sum, crc32.IEEETable, r.leaf[sealedHead:])
}

// ciphers holds the AES ciphers that decrypt journal entries, one for each day whose key is known.
type ciphers map[api.JournalDay]cipher.Block

func (k Keys) ciphers() ciphers {
	all := ciphers{}
	for d, key := range k {
		if block, err := aes.NewCipher(key); err == nil {
			all[d] = block
		}
	}
	return all
}

// decrypt returns the decrypted record. It returns r unchanged if r is plain, its day's key is unknown, or the result
// does not match its hash.
func (c ciphers) decrypt(r record) record {
	if len(c) == 0 || !r.isSealed() || c[r.day()] == nil {
		return r
	}
	plain := record{leaf: make([]byte, len(r.leaf)-sealedHead), hash: r.hash}
	cipher.NewCTR(c[r.day()], r.hash[:aes.BlockSize]).XORKeyStream(plain.leaf, r.leaf[sealedHead:])
	if tlog.RecordHash(plain.leaf) != r.hash {
		return r
	}
	return plain
}

// Unlock sets the day keys with which the copy decrypts entries on reading. The keys are held only in memory.
func (c *Copy) Unlock(keys Keys) {
	j := c.j
	j.mu.Lock()
	isOther := len(keys) != len(j.ciphers)
	j.ciphers = keys.ciphers()
	j.mu.Unlock()
	if isOther {
		j.images.reset()
		j.names.mu.Lock()
		defer j.names.mu.Unlock()
		j.names.next, j.names.byName = 0, nil
	}
}

// Locked returns the days for which the copy has encrypted entries, oldest first.
func (c *Copy) Locked() (all []api.LockedDay) {
	c.j.mu.RLock()
	defer c.j.mu.RUnlock()
	for d, lock := range c.j.locks {
		all = append(all, api.LockedDay{JournalDay: d, Lock: lock})
	}
	slices.SortFunc(all, func(a, b api.LockedDay) int {
		return slices.Compare([]uint64{uint64(a.JournalDay.Day), a.Seal}, []uint64{uint64(b.JournalDay.Day), b.Seal})
	})
	return all
}

func (c *Copy) lockPath(d api.JournalDay) string {
	return filepath.Join(c.j.dir(), fmt.Sprintf(lockFile, d.Seal, d.Day))
}

func (c *Copy) loadLocks() error {
	files, err := os.ReadDir(c.j.dir())
	for _, f := range files {
		var d api.JournalDay
		if n, _ := fmt.Sscanf(f.Name(), lockFile, &d.Seal, &d.Day); n == 2 && err == nil {
			c.j.locks[d], err = os.ReadFile(c.lockPath(d))
		}
	}
	return err
}

// saveLock stores, in encrypted form, the key that encrypts one day's entries. It must be called before that day's
// entries are written. The caller holds the journal's write lock.
func (c *Copy) saveLock(d api.LockedDay) error {
	if c.j.locks[d.JournalDay] != nil {
		return nil
	}
	if len(d.Lock) == 0 || len(d.Lock) > maxLock || len(c.j.locks) >= maxLocks {
		return fmt.Errorf("%w: a lock of %d bytes, after %d others", errBadEntry, len(d.Lock), len(c.j.locks))
	}
	if err := writeSynced(c.lockPath(d.JournalDay), d.Lock); err != nil {
		return err
	}
	c.j.mu.Lock()
	defer c.j.mu.Unlock()
	c.j.locks[d.JournalDay] = d.Lock
	return nil
}

// dropLocks deletes the stored encryption keys of days whose journal entries were pruned. The caller holds the write
// lock.
func (c *Copy) dropLocks() {
	oldest := int64(math.MaxInt64)
	for _, s := range c.j.segments {
		for k := range s.count() {
			oldest = min(oldest, s.block(k).oldest)
		}
	}
	c.j.mu.Lock()
	defer c.j.mu.Unlock()
	maps.DeleteFunc(c.j.locks, func(d api.JournalDay, _ []byte) bool {
		return !dayOverlaps(d, oldest, math.MaxInt64) && removeIfExists(c.lockPath(d)) == nil
	})
}

// Shut counts the entries that cannot be decrypted, for each day that overlaps f's time range.
func (c *Copy) Shut(ctx context.Context, f Filter) (map[api.JournalDay]uint64, error) {
	counts := map[api.JournalDay]uint64{}
	if len(c.Locked()) == 0 {
		return counts, nil
	}
	since, until := f.span()
	err := c.j.view().walk(ctx, 0, since, until, func(_ uint64, r record) error {
		if r.isSealed() && dayOverlaps(r.day(), since, until) {
			counts[r.day()]++
		}
		return nil
	})
	return counts, err
}
