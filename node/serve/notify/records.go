package notify

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// Database keys and key prefixes. The package comment describes their values.
const (
	metaKey          = "meta"
	idPrefix         = "id/"
	idQueuePrefix    = "idq/"
	repoPrefix       = "repo/"
	ownerPrefix      = "owner/"
	registriesKey    = "registries"
	dayPrefix        = "day/"
	tagPrefix        = "tag/"
	actorPrefix      = "actor/"
	starPrefix       = "star/"
	windowPrefix     = "win/"
	windowQueue      = "winq/"
	quarantinePrefix = "odd/"
	outPrefix        = "out/"
	outboxPrefix     = "outbox/"
	deadPrefix       = "dead/"
)

// meta is the database record with the sequence numbers and record counts that all repositories share.
type meta struct {
	Seq     uint64 `json:"seq"`     // last sequence number given to a seen, quarantined or outgoing event
	IDs     int    `json:"ids"`     // number of remembered event IDs
	IDLow   uint64 `json:"id_low"`  // lower bound on the remembered IDs' sequence numbers
	Repos   int    `json:"repos"`   // number of repositories
	Windows int    `json:"windows"` // number of stored per-client lists of recent requests
	Odd     int    `json:"odd"`     // number of quarantined events
	OddLow  uint64 `json:"odd_low"` // lower bound on the quarantined events' sequence numbers
	Dropped int64  `json:"dropped"` // number of events evicted from quarantine

	Instance string `json:"instance,omitempty"` // random ID of the process that last stored local pulls
	Pulls    uint64 `json:"pulls,omitempty"`    // sequence number of the last pull stored, for deduplication
}

func seqKey(n uint64) string { return fmt.Sprintf("%020d", n) }

// repoSubkey joins a repository name and a subkey with a space, which names cannot contain.
func repoSubkey(repo, what string) string { return repo + " " + what }

// idKey returns an event's deduplication key: a hash of its ID, or of the whole event if it has none.
func idKey(e Event) string {
	if e.ID != "" {
		return hashKey("id", e.ID)
	}
	b, _ := json.Marshal(e) // cannot fail: it was checked
	return hashKey("event", string(b))
}

// hashKey returns 32 hex digits that identify parts.
func hashKey(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:16])
}

// load decodes the JSON record at key. It treats a corrupt record as missing, because an error would block the sending
// registry.
func load[T any](tx kv.Txn, key string, into *T) (found bool, err error) {
	b, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", key, err)
	}
	var v T
	if err := json.Unmarshal(b, &v); err != nil {
		return false, nil
	}
	*into = v
	return true, nil
}

func save(tx kv.Txn, key string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("writing %s: %w", key, err)
	}
	if err := tx.Set(key, b); err != nil {
		return fmt.Errorf("writing %s: %w", key, err)
	}
	return nil
}

// changedRecords is a transaction's write-back cache for the records under one key prefix.
type changedRecords[T any] struct {
	prefix string
	vals   map[string]*T
}

func newChangedRecords[T any](prefix string) changedRecords[T] {
	return changedRecords[T]{prefix, map[string]*T{}}
}

// get returns the record at key for modification, creating it if needed, and reports whether it existed.
func (s *changedRecords[T]) get(tx kv.Txn, key string) (v *T, found bool, err error) {
	if v, found = s.vals[key]; found {
		return v, true, nil
	}
	v = new(T)
	if found, err = load(tx, s.prefix+key, v); err != nil {
		return nil, false, err
	}
	s.vals[key] = v
	return v, found, nil
}

// flush writes all records returned by get, and clears the cache.
func (s *changedRecords[T]) flush(tx kv.Txn) error {
	for key, v := range s.vals {
		if err := save(tx, s.prefix+key, v); err != nil {
			return err
		}
	}
	clear(s.vals)
	return nil
}

// Stored statistics of a repository and of its days, tags and users. The database key holds the repository's name.
type (
	repoRecord  = api.RepositoryStats
	dayRecord   = api.StatsDay
	tagRecord   = api.StatsTag
	actorRecord = api.StatsActor
)

func setIfEarlier(t *time.Time, other time.Time) {
	if t.IsZero() || other.Before(*t) {
		*t = other
	}
}

func setIfLater(t *time.Time, other time.Time) {
	if other.After(*t) {
		*t = other
	}
}
