package news

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
)

// News returns the items that match req. If there are none, it waits up to req.Wait for one.
func (n *News) News(ctx context.Context, req api.NewsRequest) (api.NewsList, error) {
	timeout := time.NewTimer(req.Wait)
	defer timeout.Stop()
	for {
		n.mu.Lock()
		came := n.changed
		n.mu.Unlock()
		if err := n.scan(ctx); err != nil {
			return api.NewsList{}, err
		}
		list := n.list(req)
		if len(list.News) > 0 || req.Wait <= 0 {
			return list, nil
		}
		select {
		case <-ctx.Done():
			return list, ctx.Err()
		case <-timeout.C:
			return list, nil
		case <-came:
		}
	}
}

func (n *News) list(req api.NewsRequest) api.NewsList {
	l := api.NewsList{News: []api.NewsItem{}, Muted: []string{}, Next: max(req.From, 1)}
	for _, i := range n.items() {
		l.Next = max(l.Next, i.number+1)
		if i.number >= req.From && !i.Since.Before(req.Since) {
			l.News = append(l.News, i.NewsItem)
		}
	}
	for _, name := range n.state.allMuted() {
		author, repo, _ := strings.Cut(name, "/")
		l.Muted = append(l.Muted, n.nameOf(seed.Repo{Author: ledger.AuthorID(author), Name: repo}))
	}
	return l
}

// items returns a copy of the notifications from the last scan of the local images.
func (n *News) items() []item {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.current)
}

// Counts returns the numbers of unread notifications and the revoked images that are running, or nil if there are
// none. An online node answers from its last scan of the local images. An offline node scans first.
func (n *News) Counts(ctx context.Context) (*api.NewsCounts, error) {
	n.mu.Lock()
	looked := n.current != nil
	n.mu.Unlock()
	if !looked && !n.deps.Net.IsOnline() {
		if err := n.scan(ctx); err != nil {
			return nil, err
		}
	}
	alarms, err := n.revokedRunning(ctx)
	if err != nil {
		return nil, err
	}
	c := api.NewsCounts{Kinds: map[string]int{}, Running: map[string]int{}}
	for _, i := range n.items() {
		for at := range alarms {
			if a := &alarms[at]; a.subject == i.subject && i.Kind == api.NewsRevoked {
				a.ID, a.Since, a.Read = i.ID, i.Since, i.Read
			}
		}
		if i.Read {
			continue
		}
		c.Kinds[i.Kind]++
		if len(i.RunsAs) > 0 {
			c.Running[i.Kind]++
		}
	}
	c.RevokedRunning = publicItems(alarms)
	if len(c.Kinds) == 0 && len(c.RevokedRunning) == 0 {
		return nil, nil
	}
	return &c, nil
}

// ReadNews marks an item as read.
func (n *News) ReadNews(_ context.Context, id string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for at := range n.current {
		if i := &n.current[at]; i.ID == id {
			n.state.markRead(i.subject)
			i.Read = true
			return nil
		}
	}
	return fmt.Errorf("%w: there is no news with the id %.100q", api.ErrNotFound, id)
}

// MuteNews mutes the notifications about the named repository if on is true, and unmutes them otherwise.
func (n *News) MuteNews(ctx context.Context, name string, on bool) error {
	repo, err := n.parseRepo(name)
	if err != nil {
		return err
	}
	if !on && !n.state.isMuted(repo) {
		return fmt.Errorf("%w: %s is not muted", api.ErrNotFound, n.nameOf(repo))
	}
	if err := n.state.mute(repo, on); err != nil {
		return err
	}
	n.invalidate()
	err = n.scan(ctx)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wake()
	return err
}

// invalidate marks the cached notifications as stale, so that the next scan of the local images recomputes them.
func (n *News) invalidate() {
	n.scanMu.Lock()
	defer n.scanMu.Unlock()
	n.scanned = false
}

// parseRepo parses a repository name such as alice/app, postgres or quay.io/org/app. It ignores a tag.
func (n *News) parseRepo(name string) (repo seed.Repo, err error) {
	ref, elsewhere, err := n.deps.Shares.ParseUpstreamRef(name)
	if err != nil {
		return repo, err
	}
	if elsewhere {
		return seed.Repo{Author: ledger.AuthorID(ref.Host), Name: ref.Repo}, nil
	}
	t, err := n.deps.Names.ParseTarget(name)
	if err == nil && t.Magnet != nil {
		err = fmt.Errorf("%w: name a repository, such as alice/app", api.ErrBadRequest)
	}
	return seed.Repo{Author: t.Author, Name: t.Ref.Repo}, err
}
