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

	"github.com/dockchains/dockchain/internal/kv"
)

// dayKey is the key of the dailyUsage in the bucket store.Storage. It is saved so that a restart does not reset the
// daily limit.
const dayKey = "guests/day"

// dailyUsage counts the bytes and pulls of all guests on one day.
type dailyUsage struct {
	Began time.Time `json:"began"` // start of the counted day, at 00:00 UTC
	Bytes int64     `json:"bytes"`
	Pulls int64     `json:"pulls"`
}

const (
	// ownerBusyRate caps the guests' combined rate, in bytes per second, while the node's own registry handles a
	// request and for ownerLinger afterwards.
	ownerBusyRate = 16 << 20
	ownerLinger   = 100 * time.Millisecond
	minChunkSize  = 16 << 10
)

// trafficLimiter enforces the daily byte limit and the rate limit that all guests share.
type trafficLimiter struct {
	limit  int64 // bytes per day; negative for no limit
	bucket kv.Bucket
	now    func() time.Time
	log    *slog.Logger

	mu           sync.Mutex
	today, saved dailyUsage
	total        int64 // bytes since startup

	limiter       *rate.Limiter
	ownerRequests atomic.Int64              // requests in progress at the node's own registry
	ownerUntil    atomic.Pointer[time.Time] // guests stay throttled until then, after a request by the owner
}

func newTraffic(limit int64, bucket kv.Bucket, now func() time.Time, log *slog.Logger) *trafficLimiter {
	t := &trafficLimiter{limit: limit, bucket: bucket, now: now, log: log, limiter: rate.NewLimiter(rate.Inf, chunkSize)}
	t.ownerUntil.Store(&time.Time{})
	err := bucket.View(func(tx kv.Txn) error {
		b, err := tx.Get(dayKey)
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &t.today)
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		log.Warn("cannot read today's guest traffic; counting starts again", "err", err)
	}
	t.saved = t.today
	return t
}

// current returns today's usage, resetting it on a new UTC day. A clock that steps back across midnight does not reset
// it. A saved date more than a day ahead is corrected. The caller holds mu.
func (t *trafficLimiter) current() *dailyUsage {
	began := t.now().UTC().Truncate(24 * time.Hour)
	switch {
	case began.After(t.today.Began):
		t.today = dailyUsage{Began: began}
	case t.today.Began.Sub(began) > 24*time.Hour:
		t.today.Began = began
	}
	return &t.today
}

func (t *trafficLimiter) add(bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current().Bytes += bytes
	t.total += bytes
}

func (t *trafficLimiter) countPull() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current().Pulls++
}

func (t *trafficLimiter) counts() (today dailyUsage, total int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *t.current(), t.total
}

func (t *trafficLimiter) remaining() int64 {
	if t.limit < 0 {
		return math.MaxInt64
	}
	today, _ := t.counts()
	return t.limit - today.Bytes
}

// hasBudget reports whether bytes of image data fit in today's limit. The last 1% is reserved for pages and error
// messages.
func (t *trafficLimiter) hasBudget(bytes int64) bool { return bytes <= t.remaining()-t.limit/100 }

func (t *trafficLimiter) untilTomorrow() time.Duration {
	today, _ := t.counts()
	return today.Began.Add(24 * time.Hour).Sub(t.now())
}

func (t *trafficLimiter) save() {
	t.mu.Lock()
	today, isNew := t.today, t.today != t.saved
	t.saved = today
	t.mu.Unlock()
	if !isNew {
		return
	}
	b, err := json.Marshal(today)
	if err == nil {
		err = t.bucket.Update(func(tx kv.Txn) error { return tx.Set(dayKey, b) })
	}
	if err != nil {
		t.log.Warn("cannot save today's guest traffic", "err", err)
	}
}

// await waits for the rate limiter and returns how many of the wanted bytes may be sent. perSecond is the limit for
// all guests together, in bytes; 0 means none. At low rates it grants fewer bytes than wanted, so that guests share
// the bandwidth fairly.
func (t *trafficLimiter) await(ctx context.Context, perSecond, wanted int64) (int64, error) {
	if t.ownerRequests.Load() > 0 || time.Now().Before(*t.ownerUntil.Load()) {
		if perSecond == 0 || perSecond > ownerBusyRate {
			perSecond = ownerBusyRate
		}
	}
	if perSecond == 0 {
		return wanted, ctx.Err()
	}
	chunk := max(perSecond/maxRequests, minChunkSize)
	wanted = min(wanted, chunk)
	t.mu.Lock() // another guest must not lower the burst before the reservation
	t.limiter.SetLimit(rate.Limit(perSecond))
	t.limiter.SetBurst(int(max(chunk, perSecond/20)))
	turn := t.limiter.ReserveN(time.Now(), int(wanted))
	t.mu.Unlock()
	select {
	case <-time.After(turn.Delay()):
	case <-ctx.Done():
		turn.Cancel()
	}
	return wanted, ctx.Err()
}

// PrioritizeOwner wraps registry, the handler from which the node's owner pulls, so that guests' downloads are
// throttled while it handles requests. A nil Server returns registry unchanged.
func (d *Server) PrioritizeOwner(registry http.Handler) http.Handler {
	if d == nil {
		return registry
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		d.traffic.ownerRequests.Add(1)
		defer func() {
			until := time.Now().Add(ownerLinger)
			d.traffic.ownerUntil.Store(&until)
			d.traffic.ownerRequests.Add(-1)
		}()
		registry.ServeHTTP(w, req)
	})
}
