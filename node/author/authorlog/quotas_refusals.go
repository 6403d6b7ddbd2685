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
	// screenedRefusalTTL applies instead if the log's signed head was refused, which no peer can have made up.
	screenedRefusalTTL = 7 * 24 * time.Hour
)

// refusedLog is a cached quota refusal of a log.
type refusedLog struct {
	decision quota.Decision
	until    time.Time // when the log may be requested again
}

// recordRefusal caches err for ttl if it is a quota refusal of author's log.
func (l *QuotaState) recordRefusal(author ledger.AuthorID, err error, ttl time.Duration) {
	var over *OverQuotaError
	if !errors.As(err, &over) || over.Rule == quota.PeerAuthors || over.Again { // nothing new about the author
		return
	}
	if over.Wait > 0 {
		ttl = min(over.Wait, ttl)
	}
	until := time.Now().Add(ttl)
	if old, _ := l.refused.Peek(author); old.until.Before(until) {
		l.refused.Set(author, refusedLog{over.Decision, until})
	}
}

// isForSpace reports whether the log was refused because this node is full, and not because of its author's quota.
func (r refusedLog) isForSpace() bool {
	return r.decision.Rule == quota.TotalAuthors || r.decision.Rule == quota.TotalBytes
}

// clearSpaceRefusal drops a refusal for lack of space. Call it when the log's rank has risen.
func (l *QuotaState) clearSpaceRefusal(author ledger.AuthorID) {
	if r, _ := l.refused.Peek(author); r.isForSpace() {
		l.ClearRefusal(author)
	}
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

// RefusalReason returns the quota error that keeps an author's log out, or nil. The budget is no such reason,
// because it yields to the user's requests.
func (q *Quotas) RefusalReason(author ledger.AuthorID) error {
	if author == "" {
		return nil
	}
	if r, ok := q.State.refused.Peek(author); ok && (q.budget == 0 || !r.isForSpace()) {
		return &OverQuotaError{Decision: r.decision}
	}
	return nil
}

// MarkAwaited records that a local operation is waiting for author's log, until done is called.
func (l *QuotaState) MarkAwaited(author ledger.AuthorID) (done func()) {
	l.MarkRequested(author)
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
