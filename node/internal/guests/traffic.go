package guests

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/kv"
)

// dayKey -> day, in the bucket store.Storage: a restart gives guests no new day.
const dayKey = "guests/day"

// day is what guests have had on one.
type day struct {
	Began time.Time `json:"began"` // 00:00 UTC
	Bytes int64     `json:"bytes"`
	Pulls int64     `json:"pulls"`
}

const (
	// besideOwner is the rate of all guests while the owner's registry answers somebody, and for lingerFor after that.
	besideOwner = 16 << 20
	lingerFor   = 100 * time.Millisecond
	minStep     = 16 << 10
)

// traffic holds all guests together to the bytes of a day, and to a rate.
type traffic struct {
	limit int64 // negative: none
	kept  kv.Bucket
	now   func() time.Time
	log   *slog.Logger

	mu           sync.Mutex
	today, saved day
	total        int64 // since the start

	pace       *rate.Limiter
	owners     atomic.Int64              // requests at the owner's registry
	ownerUntil atomic.Pointer[time.Time] // after the last one
}

func newTraffic(limit int64, kept kv.Bucket, now func() time.Time, log *slog.Logger) *traffic {
	t := &traffic{limit: limit, kept: kept, now: now, log: log, pace: rate.NewLimiter(rate.Inf, step)}
	t.ownerUntil.Store(&time.Time{})
	err := kept.View(func(tx kv.Txn) error {
		b, err := tx.Get(dayKey)
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &t.today)
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		log.Warn("cannot read how much guests have had today; counting starts again", "err", err)
	}
	t.saved = t.today
	return t
}

// current begins a new day where one has come. A clock that steps back over midnight begins none, but a day that is far
// ahead was a mistake. The caller holds mu.
func (t *traffic) current() *day {
	began := t.now().UTC().Truncate(24 * time.Hour)
	switch {
	case began.After(t.today.Began):
		t.today = day{Began: began}
	case t.today.Began.Sub(began) > 24*time.Hour:
		t.today.Began = began
	}
	return &t.today
}

func (t *traffic) add(bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current().Bytes += bytes
	t.total += bytes
}

func (t *traffic) countPull() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current().Pulls++
}

func (t *traffic) counts() (today day, total int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *t.current(), t.total
}

func (t *traffic) left() int64 {
	if t.limit < 0 {
		return math.MaxInt64
	}
	today, _ := t.counts()
	return t.limit - today.Bytes
}

// hasRoom reports whether so much of an image fits. The last hundredth is for pages and for refusals with links.
func (t *traffic) hasRoom(bytes int64) bool { return bytes <= t.left()-t.limit/100 }

func (t *traffic) untilTomorrow() time.Duration {
	today, _ := t.counts()
	return today.Began.Add(24 * time.Hour).Sub(t.now())
}

func (t *traffic) save() {
	t.mu.Lock()
	today, isNew := t.today, t.today != t.saved
	t.saved = today
	t.mu.Unlock()
	if !isNew {
		return
	}
	b, err := json.Marshal(today)
	if err == nil {
		err = t.kept.Update(func(tx kv.Txn) error { return tx.Set(dayKey, b) })
	}
	if err != nil {
		t.log.Warn("cannot save how much guests have had today", "err", err)
	}
}

// await waits until some bytes may be sent, and says how many: fewer at a low rate, so that each guest has turns.
func (t *traffic) await(ctx context.Context, perSecond, wanted int64) (int64, error) {
	if t.owners.Load() > 0 || time.Now().Before(*t.ownerUntil.Load()) {
		if perSecond == 0 || perSecond > besideOwner {
			perSecond = besideOwner
		}
	}
	if perSecond == 0 {
		return wanted, ctx.Err()
	}
	t.pace.SetLimit(rate.Limit(perSecond))
	wanted = min(wanted, max(perSecond/inAll, minStep))
	return wanted, t.pace.WaitN(ctx, int(wanted))
}

// OwnerFirst has guests make way while the owner's registry answers. Without a door it changes nothing.
func (d *Door) OwnerFirst(registry http.Handler) http.Handler {
	if d == nil {
		return registry
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		d.traffic.owners.Add(1)
		defer func() {
			until := time.Now().Add(lingerFor)
			d.traffic.ownerUntil.Store(&until)
			d.traffic.owners.Add(-1)
		}()
		registry.ServeHTTP(w, req)
	})
}
