package authorlog

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

// slowRequest is the age from which a running request counts as failed. It is just under the time that callers wait.
const slowRequest = keeperWait - time.Second

var errNoAnswer = errors.New("it has not answered in time")

// A logRequest is the last request for an author's log to her host or keeper.
type logRequest struct {
	began     time.Time
	isRunning bool
	err       error // of the last one that has ended

	// These are only for hosts.
	answered time.Time // when the last successful one began; registrykeeper.Contact has that of a keeper
	timeouts int       // how many in a row have failed slowly
}

// failure returns why the request has brought nothing, or nil.
func (r logRequest) failure() error {
	if r.isRunning && time.Since(r.began) >= slowRequest {
		return errNoAnswer
	}
	return r.err
}

// linkFailure returns an error if the last request to the registry in the link t has failed.
func (j *Validator) linkFailure(t Target) error {
	if t.Magnet == nil {
		return nil
	}
	if err, _ := j.linkRequests.Get(linkKey{t.Author, t.Magnet.Keeper}); err != nil {
		return fmt.Errorf("%w what the link's author has released: %v", api.ErrUnchecked, err)
	}
	return nil
}

// A linkKey names the log that a link points to.
type linkKey struct {
	author    ledger.AuthorID
	namespace string
}

// outageReason says that the last request to author's keeper or host has failed, and from when the stored log is. It
// returns "" if there is no such failure.
func (j *Validator) outageReason(author ledger.AuthorID) string {
	if namespace := j.deps.Keepers.Named(author); namespace != "" {
		last, _ := j.keeperRequests.Get(author)
		_, contact := j.deps.Keepers.OfVerified(author)
		problem := "cannot be read"
		if contact.IsOutdated {
			problem = "has changed, and cannot be read"
		}
		if err := last.failure(); err != nil {
			return fmt.Sprintf("its author's log at %s %s (%v); %s", namespace, problem, err, j.knownAsOf(author, contact.At))
		}
	}
	last, _ := j.hostRequests.Get(author)
	if domain := j.deps.Hosts.Of(author); last.err != nil && domain != "" && j.deps.Hosts.Connected(domain) == "" {
		return fmt.Sprintf("its author's log at %s cannot be read (%v); %s", domain, last.err, j.knownAsOf(author, last.answered))
	}
	return ""
}

// knownAsOf dates the stored log of author. answered is when her keeper or host last answered, or the zero time.
func (j *Validator) knownAsOf(author ledger.AuthorID, answered time.Time) string {
	st := j.notices.Status(author)
	at := cmp.Or(answered, st.LookedUp, j.newestReleaseTime(author))
	if at.IsZero() {
		return fmt.Sprintf("this is what the node knows from its first %d entries", st.Log.Rank)
	}
	return "this is what the node knew as of " + at.UTC().Format(time.RFC3339)
}

// maxDatingEntries limits the entries that are read to date a log.
const maxDatingEntries = 16

// newestReleaseTime returns the date of the last release near the end of author's stored log, or the zero time.
func (j *Validator) newestReleaseTime(author ledger.AuthorID) time.Time {
	size := j.notices.Status(author).Log.Rank
	for i := range min(size, maxDatingEntries) {
		e, _, err := ReadEntry(j.deps.Ledger, store.EntryAt{Author: author, Index: size - 1 - i})
		if err == nil && e.Release != nil {
			return e.Release.Created
		}
	}
	return time.Time{}
}

// Outdated returns a warning if an answer from the stored log of author may be outdated, or "". That is so if the log is
// [Catalog.Behind], or if the last request to her keeper or host has failed.
func (c *Catalog) Outdated(author ledger.AuthorID) string {
	return cmp.Or(c.Behind(author), c.deps.Validator.outageReason(author))
}
