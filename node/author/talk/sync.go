package talk

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/attachments"
	"github.com/dockchains/dockchain/node/traffic/docfetch"
)

const (
	// syncDebounce delays updating the discussion threads, so that a burst of log entries causes only one update.
	syncDebounce = 200 * time.Millisecond
	// trustPollInterval is how often the node checks whether the set of people whom the user trusts has changed.
	trustPollInterval = 5 * time.Second
	// minRetryDelay and maxRetryDelay bound the backoff for downloading a message body or delivering a private
	// message.
	minRetryDelay, maxRetryDelay = time.Second, 5 * time.Minute
	// roundTimeout limits one batch of message downloads, so that unavailable messages do not delay the others.
	roundTimeout = 20 * time.Second
	// maxLogRequests limits how many discussion participants' logs are requested from peers at once.
	maxLogRequests = 8
)

// header holds the fields of a message body that must match the log entry that refers to it. The zero value marks an
// invalid body.
type header struct {
	by   ledger.AuthorID
	repo string
	size int64
}

func (h header) matches(x *message) bool { return h == header{x.at.Author, x.Repo, x.Size} }

func keyOf(repo string) []byte { return []byte("/talk/" + repo) }

// check decodes the message body b, and reports whether its author, repository and size match log entry x. It caches
// those three values.
func (t *Talk) check(x *message, b []byte) (ledger.TalkText, bool) {
	doc, err := ledger.DecodeTalkText(b)
	h := header{doc.By, doc.Repo, int64(len(b))}
	if err != nil {
		h = header{}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.headers[x.Text] = h; !h.matches(x) {
		t.inbox = nil
	}
	return doc, h.matches(x)
}

// document returns the body of discussion message x, and whether it is stored and valid.
func (t *Talk) document(x *message) (ledger.TalkText, bool) {
	b, err := t.public.Get(x.Text)
	if errors.Is(err, attachments.ErrCorrupt) {
		_ = t.public.Remove(x.Text) // it is fetched again
	}
	if err != nil {
		return ledger.TalkText{}, false
	}
	return t.check(x, b)
}

// withinQuota returns the messages in all whose bodies fit into maxStoredBytes together, those of the most trusted
// authors first. The user's own messages are always included.
func withinQuota(all []boardView) (texts []*message) {
	for _, s := range all {
		for _, th := range s.threads {
			for i := range th.messages {
				texts = append(texts, &th.messages[i])
			}
		}
	}
	slices.SortStableFunc(texts, func(a, b *message) int { return cmp.Compare(a.rank, b.rank) })
	var size int64
	for i, x := range texts {
		if size += x.Size; size > maxStoredBytes && x.rank != rankOwn {
			return texts[:i]
		}
	}
	return texts
}

// prune deletes the stored bodies of messages that are no longer visible. It returns the visible threads of each
// repository whose threads this node keeps up to date.
func (t *Talk) prune() ([]boardView, error) {
	t.writeMu.Lock()
	defer t.writeMu.Unlock()
	here := t.public.All() // list first, so that texts stored from now on are kept
	all, err := t.trackedViews()
	if err != nil {
		return nil, err
	}
	stays := map[digest.Digest]bool{}
	for _, x := range withinQuota(all) {
		t.mu.Lock()
		_, isRead := t.headers[x.Text]
		t.mu.Unlock()
		if !isRead {
			_, isRead = t.document(x)
		}
		stays[x.Text] = stays[x.Text] || isRead
	}
	unused := slices.DeleteFunc(here, func(d digest.Digest) bool { return stays[d] || t.flags.has(ownKey+d.String()) })
	return all, errors.Join(t.removeUnused(unused), t.deleteTakenBack())
}

// removeUnused deletes public texts, except those whose records were lost.
func (t *Talk) removeUnused(texts []digest.Digest) (err error) {
	var kept map[digest.Digest]bool
	if len(texts) > 0 && t.cfg.MustKeep != nil {
		if kept, err = t.cfg.MustKeep(); err != nil {
			return err
		}
	}
	for _, d := range texts {
		if !kept[d] {
			err = errors.Join(err, t.public.Remove(d))
		}
	}
	return err
}

// Prune immediately deletes the stored bodies of messages that were retracted or are no longer visible. [Talk.Run]
// does the same in the background.
func (t *Talk) Prune() error {
	_, err := t.prune()
	return err
}

func (t *Talk) missing(all []boardView) []*message {
	return slices.DeleteFunc(withinQuota(all), func(x *message) bool { return t.public.Has(x.Text) })
}

// fetch downloads the bodies of the discussion messages in missing from peers, best effort.
func (t *Talk) fetch(ctx context.Context, missing []*message) {
	var g errgroup.Group
	g.SetLimit(16)
	holders := map[string]*attachments.Holders{}
	for _, x := range missing {
		if holders[x.Repo] == nil {
			holders[x.Repo] = t.public.Holders(keyOf(x.Repo))
		}
		from := holders[x.Repo]
		g.Go(func() error {
			if ctx.Err() != nil || t.public.Bytes()+x.Size > maxStoredBytes {
				return docfetch.ErrNoHolder
			}
			b, err := from.Fetch(ctx, x.Text)
			if err != nil {
				return err
			}
			if _, fits := t.check(x, b); fits {
				if _, err = t.public.Put(b); err == nil {
					t.notify()
				}
			}
			signal(t.wakeSync) // the text may have been retracted in the meantime
			return err
		})
	}
	if err := g.Wait(); err != nil {
		t.log.Debug("cannot download a message", "err", err)
	}
}

// requestLogs downloads or updates the logs of the given authors, at most maxLogRequests of them. They are people
// whose messages a repository's owner has answered.
func (t *Talk) requestLogs(ctx context.Context, authors []ledger.AuthorID) {
	var wg sync.WaitGroup
	defer wg.Wait()
	slices.Sort(authors)
	authors = slices.Compact(authors)
	for _, a := range authors[:min(len(authors), maxLogRequests)] {
		wg.Go(func() {
			if _, err := t.deps.Ledger.Head(a); err != nil {
				t.deps.Syncer.FetchLog(ctx, a)
			} else {
				_, _ = t.deps.Syncer.Refresh(ctx, a) // on error, the local log is used
			}
		})
	}
}

// Run downloads the bodies of visible discussion messages, deletes those that are no longer visible, and delivers
// private messages, until ctx ends.
func (t *Talk) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	work := make(chan []boardView, 1)
	wg.Go(func() { t.deliver(ctx) })
	wg.Go(func() { t.runFetch(ctx, work) }) // separate, so that downloads never delay deletions
	t.findOwn()
	ticker := time.NewTicker(trustPollInterval)
	defer ticker.Stop()
	for signal(t.wakeSync); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if len(t.flags.all(aboutKey)) > 0 {
				_, _ = t.viewsOf() // signals wakeSync if the trust circle has changed
			}
		case <-t.wakeSync:
			all, err := t.prune()
			if err != nil && ctx.Err() == nil {
				t.log.Warn("cannot bring questions and answers up to date", "err", err)
			}
			select {
			case <-work:
			default:
			}
			work <- all
			t.notify()
			retry.Sleep(ctx, syncDebounce)
		}
	}
}

// A fetchAttempt is the last attempt to download a message body. Each body has its own backoff, so that unavailable
// ones cause little traffic.
type fetchAttempt struct {
	at    time.Time
	delay time.Duration
}

// runFetch receives snapshots of discussion threads on work, and downloads the message bodies that the latest one
// lacks, with retries. It also announces that this node has messages about those repositories.
func (t *Talk) runFetch(ctx context.Context, work chan []boardView) {
	var all []boardView
	var again <-chan time.Time
	backoff := retry.Backoff{Min: minRetryDelay, Max: maxRetryDelay}
	announced, tries := map[string]bool{}, map[digest.Digest]fetchAttempt{}
	for {
		select {
		case <-ctx.Done():
			return
		case all = <-work:
		case <-again:
		}
		var due []*message
		before := tries
		tries, again = map[digest.Digest]fetchAttempt{}, nil
		for _, x := range t.missing(all) {
			last := before[x.Text]
			if time.Since(last.at) >= last.delay {
				due, last = append(due, x), fetchAttempt{time.Now(), backoff.Next(last.delay)}
			}
			tries[x.Text] = last
		}
		round, cancel := context.WithTimeout(ctx, roundTimeout)
		t.fetch(round, due)
		if cancel(); len(tries) > 0 {
			again = time.After(time.Second)
		}
		for _, s := range all {
			if len(s.threads) > 0 && !announced[s.repo] && ctx.Err() == nil && len(work) == 0 {
				announced[s.repo] = true
				t.public.Announce(ctx, keyOf(s.repo))
			}
		}
	}
}

// findOwn finds the user's repositories that have discussion messages, and keeps their threads up to date from now on.
// This picks up the questions that were stored before the node started.
func (t *Talk) findOwn() {
	const page = 1000
	for after := ""; ; {
		names, _ := t.deps.Ledger.Repos(t.deps.Me.ID, after, page) // on error, tracking starts with the next new entry
		for _, name := range names {
			if after = name; t.hasEntries(string(t.deps.Me.ID) + "/" + name) {
				t.mu.Lock()
				t.track(string(t.deps.Me.ID) + "/" + name)
				t.mu.Unlock()
			}
		}
		if len(names) < page {
			return
		}
	}
}
