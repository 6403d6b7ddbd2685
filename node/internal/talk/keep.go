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

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/papers"
	"github.com/dockchains/dockchain/node/internal/peers"
)

const (
	// gather is how long a flood of entries is put together, and lookEvery how often the node looks whether its user trusts others.
	gather, lookEvery = 200 * time.Millisecond, 5 * time.Second
	// roundWithin bounds the fetching of one round, so that texts that nobody has hold nothing up.
	roundWithin = 20 * time.Second
	// maxUnheard bounds the logs that are asked for at once.
	maxUnheard = 8
)

// header is what a text says of itself; the zero value is that of one that cannot be shown.
type header struct {
	by   ledger.AuthorID
	repo string
	size int64
}

func (h header) fits(x *text) bool { return h == header{x.at.Author, x.Repo, x.Size} }

func keyOf(repo string) []byte { return []byte("/talk/" + repo) }

// check reads a document, and reports whether it is the text of an entry.
func (t *Talk) check(x *text, b []byte) (ledger.TalkText, bool) {
	doc, err := ledger.DecodeTalkText(b)
	h := header{doc.By, doc.Repo, int64(len(b))}
	if err != nil {
		h = header{}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.headers[x.Text] = h; !h.fits(x) {
		t.inbox = nil
	}
	return doc, h.fits(x)
}

// document is the text of an entry, if it is here.
func (t *Talk) document(x *text) (ledger.TalkText, bool) {
	b, err := t.shelf.Get(x.Text)
	if errors.Is(err, papers.ErrChanged) {
		_ = t.shelf.Remove(x.Text) // it is fetched again
	}
	if err != nil {
		return ledger.TalkText{}, false
	}
	return t.check(x, b)
}

// wanted are the texts that have room here, the most trusted first.
func wanted(all []shown) (texts []*text) {
	for _, s := range all {
		for _, th := range s.threads {
			for i := range th.texts {
				texts = append(texts, &th.texts[i])
			}
		}
	}
	slices.SortStableFunc(texts, func(a, b *text) int { return cmp.Compare(a.rank, b.rank) })
	var size int64
	for i, x := range texts {
		if size += x.Size; size > maxKept && x.rank != byMe {
			return texts[:i]
		}
	}
	return texts
}

// prune deletes the texts that are not shown any more, and gives those that are.
func (t *Talk) prune() ([]shown, error) {
	t.writing.Lock()
	defer t.writing.Unlock()
	here := t.shelf.All() // what comes after this was wanted after it
	all, err := t.keptUp()
	if err != nil {
		return nil, err
	}
	stays := map[digest.Digest]bool{}
	for _, x := range wanted(all) {
		t.mu.Lock()
		_, isRead := t.headers[x.Text]
		t.mu.Unlock()
		if !isRead {
			_, isRead = t.document(x)
		}
		stays[x.Text] = stays[x.Text] || isRead
	}
	for _, d := range here {
		if !stays[d] && !t.notes.has(ownKey+d.String()) {
			err = errors.Join(err, t.shelf.Remove(d))
		}
	}
	return all, err
}

func (t *Talk) missing(all []shown) []*text {
	return slices.DeleteFunc(wanted(all), func(x *text) bool { return t.shelf.Has(x.Text) })
}

// fetch brings texts, as far as somebody has them.
func (t *Talk) fetch(ctx context.Context, missing []*text) {
	if t.Net == nil {
		return
	}
	var g errgroup.Group
	g.SetLimit(16)
	holders := map[string]*papers.Holders{}
	for _, x := range missing {
		if holders[x.Repo] == nil {
			holders[x.Repo] = t.shelf.Holders(keyOf(x.Repo))
		}
		from := holders[x.Repo]
		g.Go(func() error {
			if ctx.Err() != nil || t.shelf.Bytes()+x.Size > maxKept {
				return papers.ErrNobody
			}
			b, err := from.Ask(ctx, x.Text)
			if err != nil {
				return err
			}
			if _, fits := t.check(x, b); fits {
				if _, err = t.shelf.Put(b); err == nil {
					t.tell()
				}
			}
			signal(t.wake) // it may have been taken back meanwhile
			return err
		})
	}
	if err := g.Wait(); err != nil {
		t.log.Debug("a text has not come", "err", err)
	}
}

// hear asks for the logs of people whom a repository's author has answered.
func (t *Talk) hear(ctx context.Context, authors []ledger.AuthorID) {
	var wg sync.WaitGroup
	defer wg.Wait()
	slices.Sort(authors)
	authors = slices.Compact(authors)
	for _, a := range authors[:min(len(authors), maxUnheard)] {
		wg.Go(func() {
			if _, err := t.Ledger.Head(a); err != nil {
				t.Logsync.BringLog(ctx, a)
			} else {
				_, _ = t.Logsync.Refresh(ctx, a) // what is here has to do then
			}
		})
	}
}

// Run keeps the texts up to what is shown, and delivers private ones, until ctx ends.
func (t *Talk) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	work := make(chan []shown, 1)
	wg.Go(func() { t.deliver(ctx) })
	wg.Go(func() { t.bring(ctx, work) }) // apart, so that nothing delays the deleting
	t.findOwn()
	look := time.NewTicker(lookEvery)
	defer look.Stop()
	for signal(t.wake); ; {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			if len(t.notes.all(aboutKey)) > 0 {
				_, _ = t.shownOf() // it wakes this loop if others count now
			}
		case <-t.wake:
			all, err := t.prune()
			if err != nil && ctx.Err() == nil {
				t.log.Warn("cannot bring questions and answers up to date", "err", err)
			}
			select {
			case <-work:
			default:
			}
			work <- all
			t.tell()
			peers.Pause(ctx, gather)
		}
	}
}

// try is the last one for a text. Each has its own pause, so that texts that nobody has cause little traffic.
type try struct {
	at    time.Time
	pause time.Duration
}

// bring fetches what is missing of the latest talk, again and again, and announces what is here.
func (t *Talk) bring(ctx context.Context, work chan []shown) {
	var all []shown
	var again <-chan time.Time
	announced, tries := map[string]bool{}, map[digest.Digest]try{}
	for {
		select {
		case <-ctx.Done():
			return
		case all = <-work:
		case <-again:
		}
		var due []*text
		before := tries
		tries, again = map[digest.Digest]try{}, nil
		for _, x := range t.missing(all) {
			last := before[x.Text]
			if time.Since(last.at) >= last.pause {
				due, last = append(due, x), try{time.Now(), min(max(2*last.pause, time.Second), 5*time.Minute)}
			}
			tries[x.Text] = last
		}
		round, cancel := context.WithTimeout(ctx, roundWithin)
		t.fetch(round, due)
		if cancel(); len(tries) > 0 {
			again = time.After(time.Second)
		}
		for _, s := range all {
			if len(s.threads) > 0 && !announced[s.repo] && ctx.Err() == nil && len(work) == 0 {
				announced[s.repo] = true
				t.shelf.Announce(ctx, keyOf(s.repo))
			}
		}
	}
}

// findOwn finds questions about this author's repositories that came while an earlier release ran.
func (t *Talk) findOwn() {
	const page = 1000
	for after := ""; ; {
		names, _ := t.Ledger.Repos(t.Me.ID, after, page) // else new entries tell
		for _, name := range names {
			if after = name; t.hasEntries(string(t.Me.ID) + "/" + name) {
				t.mu.Lock()
				t.keepUp(string(t.Me.ID) + "/" + name)
				t.mu.Unlock()
			}
		}
		if len(names) < page {
			return
		}
	}
}
