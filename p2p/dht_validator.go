package p2p

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"
	"sync"
	"time"
)

// recordValidator checks a record's size and key format before calling the application's validator.
type recordValidator struct {
	app   Validator
	stats *counters
	valid recentRecords
}

func (g *recordValidator) Validate(key string, value []byte) error {
	if g.valid.has(key, value) {
		return nil
	}
	err := g.check(key, value)
	if err != nil {
		g.stats.badRecords.Add(1)
	} else {
		g.valid.add(key, value)
	}
	return err
}

func (g *recordValidator) check(key string, value []byte) error {
	if err := checkRecord(key, value); err != nil {
		return err
	}
	if g.app == nil {
		return fmt.Errorf("%w: this node stores no value records", ErrBadRecord)
	}
	return g.app.Validate(key, value)
}

func (g *recordValidator) Select(key string, values [][]byte) (int, error) {
	if g.app == nil || len(values) == 0 {
		return 0, fmt.Errorf("%w: nothing to select from", ErrBadRecord)
	}
	if len(values) == 2 && bytes.Equal(values[0], values[1]) && g.valid.has(key, values[0]) {
		return 0, nil // the same value was republished
	}
	i, err := g.app.Select(key, values)
	if err == nil && (i < 0 || i >= len(values)) {
		return 0, fmt.Errorf("%w: selected %d of %d", ErrBadRecord, i, len(values))
	}
	return i, err
}

func checkRecord(key string, value []byte) error {
	ns, rest, ok := strings.Cut(strings.TrimPrefix(key, "/"), "/")
	if len(key) > MaxKey || !strings.HasPrefix(key, "/") || !ok || ns == "" || rest == "" {
		return fmt.Errorf("%w: key of %d bytes, want /namespace/rest of at most %d", ErrBadRecord, len(key), MaxKey)
	}
	if len(value) > MaxValue {
		return fmt.Errorf("%w: value of %d bytes: %w", ErrBadRecord, len(value), ErrTooLarge)
	}
	return nil
}

// validRecordTTL is how long a successful validation is cached. kad-dht validates a record four times for each put.
const validRecordTTL = time.Second

// recentRecords caches the hashes of recently validated records.
type recentRecords struct {
	mu   sync.Mutex
	last [32]recentRecord // ring buffer of the most recently validated DHT records
	next int
}

type recentRecord struct {
	sum [sha256.Size]byte
	at  time.Time
}

func recordSum(key string, value []byte) [sha256.Size]byte {
	b := binary.AppendUvarint(make([]byte, 0, len(key)+len(value)+binary.MaxVarintLen64), uint64(len(key)))
	return sha256.Sum256(append(append(b, key...), value...))
}

func (g *recentRecords) has(key string, value []byte) bool {
	if len(key) > MaxKey || len(value) > MaxValue {
		return false
	}
	sum := recordSum(key, value)
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range g.last {
		if g.last[i].sum == sum && time.Since(g.last[i].at) < validRecordTTL {
			return true
		}
	}
	return false
}

func (g *recentRecords) add(key string, value []byte) {
	sum := recordSum(key, value)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.last[g.next] = recentRecord{sum, time.Now()}
	g.next = (g.next + 1) % len(g.last)
}
