package news

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
)

// Database keys and key prefixes for the state of notifications. They are in the bucket store.Storage.
const (
	itemKey   = "news/item/"
	mutedKey  = "news/muted/"
	cursorKey = "news/endpoint/"
	budgetKey = "news/asked"
)

// maxRecords is how many records of past notifications are kept before pruning starts. Records of notifications that
// still apply are never pruned.
const maxRecords = 20_000

// record is the stored state of the last item reported for a repository or author.
type record struct {
	Number   uint64    `json:"number"` // increasing sequence number
	DedupKey string    `json:"what"`   // Item.Kind, a space and Item.dedupKey
	Since    time.Time `json:"since"`
	Read     bool      `json:"read,omitempty"`
}

func decodeRecord(b []byte) (r record, err error) {
	if err = json.Unmarshal(b, &r); err == nil && (r.Number == 0 || r.DedupKey == "") {
		err = errors.New("a record without a number or a subject")
	}
	return r, err
}

// cooldownOf returns the minimum time between two notifications of the given kind about one repository or author. It
// keeps an author who publishes every minute from causing more than one notification a day.
func cooldownOf(kind string) time.Duration {
	if kind == api.NewsRevoked || kind == api.NewsFrozen {
		return 10 * time.Minute
	}
	return 24 * time.Hour
}

// stateStore persists which items were reported and read, and which repositories are muted.
type stateStore struct {
	bucket kv.Bucket
	log    *slog.Logger

	mu      sync.Mutex
	records map[string]record // the last notification about each repository or author
	muted   map[string]bool
	last    uint64 // sequence number of the newest notification
}

func (k *stateStore) load() error {
	k.records, k.muted = map[string]record{}, map[string]bool{}
	return k.bucket.View(func(tx kv.Txn) error {
		for subject, b := range tx.Each(itemKey, "") {
			r, err := decodeRecord(b)
			if err != nil {
				k.log.Warn("cannot read which news was reported", "subject", subject, "err", err)
				continue
			}
			k.records[subject], k.last = r, max(k.last, r.Number)
		}
		for subject := range kv.Keys(tx, mutedKey, "") {
			k.muted[subject] = true
		}
		return tx.Err()
	})
}

// report saves the notifications in items that are new, and reports whether there were any. It fills in every
// notification's id, time and read state.
func (k *stateStore) report(items []item, now time.Time) (some bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	changes := map[string]*record{}
	for at := range items {
		i := &items[at]
		what := i.Kind + " " + i.dedupKey
		r, known := k.records[i.subject]
		kind, _, _ := strings.Cut(r.DedupKey, " ")
		if !known || (r.DedupKey != what && (kind != i.Kind || now.Sub(r.Since).Abs() >= cooldownOf(i.Kind))) {
			k.last++
			r, some = record{Number: k.last, DedupKey: what, Since: now.UTC()}, true
			k.records[i.subject], changes[i.subject] = r, &r
		}
		i.complete(r, now)
	}
	if len(k.records) > maxRecords {
		k.prune(items, changes)
	}
	k.put(changes)
	return some
}

func (i *item) complete(r record, now time.Time) {
	i.ID = digest.FromString(i.subject + " " + r.DedupKey).Encoded()[:16]
	i.number, i.Since, i.Read = r.Number, r.Since, r.Read
	if i.Kind == api.NewsMoved {
		i.Text = sentence(movedText+" since "+formatDay(r.Since, now), i.runningText())
	}
}

const movedText = "its tag is another image"

// formatDay formats at as "today", as a weekday if it is within six days, or else as a date.
func formatDay(at, now time.Time) string {
	at, now = at.Local(), now.Local()
	switch {
	case now.Sub(at) >= 6*24*time.Hour || at.After(now):
		return at.Format(time.DateOnly)
	case at.YearDay() == now.YearDay():
		return "today"
	}
	return at.Weekday().String()
}

// prune forgets the older half of the past notifications, except those about the same repository or author as one of
// items. It notes each deletion as a nil value in changes, for the caller to save. The caller must hold mu.
func (k *stateStore) prune(items []item, changes map[string]*record) {
	open := map[string]bool{}
	for _, i := range items {
		open[i.subject] = true
	}
	subjects := slices.SortedFunc(maps.Keys(k.records), func(a, b string) int {
		return k.records[a].Since.Compare(k.records[b].Since)
	})
	for _, s := range subjects[:len(subjects)/2] {
		if !open[s] {
			delete(k.records, s)
			changes[s] = nil
		}
	}
}

// put saves the changed records and deletes the nil ones. Errors are only logged: at worst, an item is reported again
// after a restart.
func (k *stateStore) put(changes map[string]*record) {
	for some := range slices.Chunk(slices.Collect(maps.Keys(changes)), 1000) { // stay within the transaction size limit
		err := k.bucket.Update(func(tx kv.Txn) error {
			var errs []error
			for _, subject := range some {
				if changes[subject] == nil {
					errs = append(errs, tx.Delete(itemKey+subject))
					continue
				}
				b, err := json.Marshal(changes[subject])
				errs = append(errs, err, tx.Set(itemKey+subject, b))
			}
			return errors.Join(errs...)
		})
		if err != nil {
			k.log.Warn("cannot save which news was reported; it will be reported again after a restart", "err", err)
			return
		}
	}
}

// markRead marks the notification about subject, a repository or author, as read.
func (k *stateStore) markRead(subject string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if r, known := k.records[subject]; known && !r.Read {
		r.Read = true
		k.records[subject] = r
		k.put(map[string]*record{subject: &r})
	}
}

func (k *stateStore) isMuted(repo seed.Repo) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.muted[repo.String()]
}

// mute mutes the notifications about repo if on is true, and unmutes them otherwise.
func (k *stateStore) mute(repo seed.Repo, on bool) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	err := k.bucket.Update(func(tx kv.Txn) error {
		if on {
			return tx.Set(mutedKey+repo.String(), []byte{})
		}
		return tx.Delete(mutedKey + repo.String())
	})
	if err != nil {
		return fmt.Errorf("saving the muted repositories: %w", err)
	}
	if k.muted[repo.String()] = on; !on {
		delete(k.muted, repo.String())
	}
	return nil
}

func (k *stateStore) allMuted() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Sorted(maps.Keys(k.muted))
}

// lastReported returns the deduplication key of the last notification about repo, or "" if there was none.
func (k *stateStore) lastReported(repo seed.Repo) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.records[repo.String()].DedupKey
}
