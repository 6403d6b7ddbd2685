package authorlog

import (
	"errors"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
)

const (
	// maxCachedRefusals limits how many authors' logs are remembered as over quota. A forgotten one is checked again.
	maxCachedRefusals = 16_384
	// refusalTTL is how long to wait before requesting a log that exceeded a quota, if the quota gives no retry time.
	refusalTTL = 10 * time.Minute
)

// refusedLog is a cached quota refusal of a log.
type refusedLog struct {
	decision quota.Decision
	until    time.Time // when the log may be requested again
}

// RecordRefusal caches err if it is a quota refusal of author's log.
func (l *QuotaState) RecordRefusal(author ledger.AuthorID, err error) {
	var over *OverQuotaError
	if !errors.As(err, &over) || over.Rule == quota.PeerAuthors || over.Again { // nothing new about the author
		return
	}
	wait := refusalTTL
	if over.Wait > 0 {
		wait = min(over.Wait, refusalTTL)
	}
	l.refused.Set(author, refusedLog{over.Decision, time.Now().Add(wait)})
}

// ClearRefusal drops the cached refusal of author's log. Call it when the author's quota may have changed.
func (l *QuotaState) ClearRefusal(author ledger.AuthorID) {
	l.refused.Delete(author)
}

// CachedRefusal returns the cached refusal of author's log, or nil if there is none or it has expired.
func (l *QuotaState) CachedRefusal(author ledger.AuthorID) error {
	if r, ok := l.refused.Get(author); ok && time.Now().Before(r.until) {
		return &OverQuotaError{Decision: r.decision, Again: true}
	}
	return nil
}

// RefusalReason returns the quota error that keeps an author's log out, or nil.
func (q *Quotas) RefusalReason(author ledger.AuthorID) error {
	if author == "" {
		return nil
	}
	if r, ok := q.State.refused.Peek(author); ok {
		return &OverQuotaError{Decision: r.decision}
	}
	return nil
}

// MarkAwaited records that a local operation is waiting for author's log, until done is called.
func (l *QuotaState) MarkAwaited(author ledger.AuthorID) (done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.awaited[author]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.awaited[author]--; l.awaited[author] == 0 {
			delete(l.awaited, author)
		}
	}
}

func (l *QuotaState) isAwaited(author ledger.AuthorID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.awaited[author] > 0
}
