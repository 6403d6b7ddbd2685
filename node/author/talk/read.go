package talk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

// fetchTimeout is how long a request for discussion threads waits for missing message bodies to download.
const fetchTimeout = 4 * time.Second

func (t *Talk) hasEntries(repo string) (has bool) {
	_ = t.deps.Entries.EachAbout(string(ledger.TalkSubject(repo)), "", func(store.EntryAt) bool {
		has = true
		return false
	})
	return has
}

// Count returns the number of visible threads about ref's repository. It does not use the network.
func (t *Talk) Count(ref string) int {
	target, err := t.deps.Catalog.ParseTarget(ref)
	repo := string(target.Author) + "/" + target.Ref.Repo
	if err != nil || !t.hasEntries(repo) {
		return 0
	}
	all, err := t.viewsOf(repo)
	if err != nil {
		return 0
	}
	return len(all[0].threads)
}

func (t *Talk) isUnread(x *message) bool {
	return x.at.Author != t.deps.Me.ID && t.public.Has(x.Text) && !t.flags.has(readKey+x.id)
}

// concerns reports whether the user owns the thread's repository or has written in the thread, and if so whether it
// has unread messages.
func (t *Talk) concerns(repo string, th threadView) (concerns, unread bool) {
	owner, _ := ownerOf(repo)
	concerns = (owner == t.deps.Me.ID && !th.closed) ||
		(owner != t.deps.Me.ID && slices.ContainsFunc(th.messages, func(x message) bool { return x.rank == rankOwn }))
	return concerns, concerns && slices.ContainsFunc(th.messages, func(x message) bool { return t.isUnread(&x) })
}

// Unread counts the threads with unread messages. It returns nil if there are none.
func (t *Talk) Unread() (*api.TalkCounts, error) {
	all, err := t.trackedViews()
	var c api.TalkCounts
	for _, s := range all {
		for _, th := range s.threads {
			if _, unread := t.concerns(s.repo, th); unread && t.isMine(s.repo) {
				c.Questions++
			} else if unread {
				c.Answers++
			}
		}
	}
	for _, d := range t.private.All() {
		if !t.flags.has(ownKey+d.String()) && !t.flags.has(readKey+idOf(d.String())) {
			c.Questions++
		}
	}
	if c == (api.TalkCounts{}) {
		return nil, err
	}
	return &c, err
}

// Threads returns the requested threads. It waits up to fetchTimeout for missing message bodies to download.
func (t *Talk) Threads(ctx context.Context, req api.TalkRequest) (out api.Threads, err error) {
	t.eventsMu.Lock()
	changed, version := t.changed, t.version
	t.eventsMu.Unlock()
	if req.After == version {
		select {
		case <-changed:
			req.After = 0
			return t.Threads(ctx, req)
		case <-ctx.Done():
			return out, ctx.Err()
		case <-time.After(req.Wait):
		}
	}
	switch {
	case req.Thread != "":
		out, err = t.oneThread(ctx, req.Thread)
	case req.Repo != "":
		out, err = t.repoThreads(ctx, req.Repo)
	default:
		out, err = t.inboxThreads(ctx)
	}
	out.Version, out.HasSpoken = version, slices.ContainsFunc(t.flags.all(ownKey), func(d string) bool { return !t.private.Has(digest.Digest(d)) })
	if out.Threads == nil {
		out.Threads = []api.Thread{}
	}
	return out, err
}

func (t *Talk) repoThreads(ctx context.Context, name string) (out api.Threads, err error) {
	repo, _, err := t.repoOf(ctx, name)
	if err != nil {
		return out, err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	all, err := t.viewsOf(repo)
	if err == nil && all[0].missingLogs != nil {
		asking, cancel := context.WithTimeout(ctx, fetchTimeout/2)
		t.requestLogs(asking, all[0].missingLogs)
		cancel()
		all, err = t.viewsOf(repo)
	}
	if err != nil {
		return out, err
	}
	if len(all[0].threads) > 0 {
		t.mu.Lock()
		t.track(repo)
		t.mu.Unlock()
		t.fetch(ctx, t.missing(all))
	}
	out = api.Threads{More: all[0].overflow, Off: all[0].off, Elsewhere: all[0].redirect}
	out.Threads = append(t.privateThreads(repo), t.describe(context.WithoutCancel(ctx), all[0], func(threadView) bool { return true })...)
	return out, nil
}

func (t *Talk) inboxThreads(ctx context.Context) (out api.Threads, err error) {
	all, err := t.trackedViews()
	out.Threads = t.privateThreads("")
	for _, s := range all {
		out.More += s.overflow
		out.Threads = append(out.Threads, t.describe(ctx, s, func(th threadView) bool {
			concerns, unread := t.concerns(s.repo, th)
			return unread || (concerns && t.isUnanswered(s.repo, th))
		})...)
	}
	isStrangers := func(th api.Thread) bool {
		return !slices.ContainsFunc(th.Texts, func(x api.TalkText) bool { return !x.Stranger })
	}
	slices.SortStableFunc(out.Threads, func(a, b api.Thread) int {
		if order := trueFirst(isStrangers(b), isStrangers(a)); order != 0 {
			return order
		}
		return b.Texts[0].At.Compare(a.Texts[0].At)
	})
	for _, author := range t.flags.all(mutedKey) {
		out.Muted = append(out.Muted, t.deps.Catalog.NameOf(ledger.AuthorID(author)))
	}
	slices.Sort(out.Muted)
	return out, err
}

// threadMatch is the thread or message that an id refers to.
type threadMatch struct {
	boardView
	thread  threadView
	named   *message      // the message with the id; nil if the id is the thread's
	private digest.Digest // a private message; the other fields are then unset
}

// find returns the thread or message whose ID starts with id, and fails unless there is exactly one. It searches the
// private messages, and the repositories whose threads this node keeps up to date.
func (t *Talk) find(id string) (f threadMatch, err error) {
	if id = strings.ToLower(typed.Word(id)); len(id) < 4 {
		return f, fmt.Errorf("%w: %q is neither a thread nor AUTHOR/REPO", api.ErrBadRequest, id)
	}
	all, err := t.trackedViews()
	var ids []string
	match := func(whole string, what threadMatch) {
		if strings.HasPrefix(whole, id) && !slices.Contains(ids, whole) {
			ids, f = append(ids, whole), what
		}
	}
	for _, s := range all {
		for _, th := range s.threads {
			match(th.id, threadMatch{boardView: s, thread: th})
			for i := range th.messages {
				match(th.messages[i].id, threadMatch{boardView: s, thread: th, named: &th.messages[i]})
			}
		}
	}
	for _, d := range t.private.All() {
		match(idOf(d.String()), threadMatch{private: d})
	}
	switch {
	case err == nil && len(ids) == 0:
		err = fmt.Errorf("%w: no thread here is called %s; dockchain talk AUTHOR/REPO lists those of a repository",
			api.ErrNotFound, id)
	case len(ids) > 1:
		err = fmt.Errorf("%w: %s can mean %s", api.ErrBadRequest, id, strings.Join(ids, " or "))
	}
	return f, err
}

func (t *Talk) oneThread(ctx context.Context, id string) (api.Threads, error) {
	f, err := t.find(id)
	if err != nil {
		return api.Threads{}, err
	}
	if f.private != "" {
		return api.Threads{Threads: slices.DeleteFunc(t.privateThreads(""), func(th api.Thread) bool { return th.ID != idOf(f.private.String()) })}, nil
	}
	f.threads = []threadView{f.thread}
	fetching, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	t.fetch(fetching, t.missing([]boardView{f.boardView}))
	return api.Threads{Threads: t.describe(ctx, f.boardView, func(threadView) bool { return true })}, nil
}
