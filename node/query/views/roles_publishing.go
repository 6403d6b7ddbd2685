package views

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Publishing returns nil unless the node's author has a release.
func (r *RoleReader) Publishing(ctx context.Context) (*api.Publishing, error) {
	tags, err := r.deps.Pinner.OwnCopies(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing your releases: %w", err)
	}
	if len(tags) == 0 {
		return nil, nil
	}
	p := publishingOf(tags)
	p.Registry = r.deps.OwnRegistry()
	if c := r.deps.OwnKeeper(); c.Address != "" && r.deps.Net.IsOnline() {
		p.Keeper = ownKeeperOf(tags, c, slices.Contains(r.deps.Net.Connected(), c.Peer))
	}
	return p, nil
}

func publishingOf(tags []retention.TagCopies) *api.Publishing {
	var p api.Publishing
	position := map[string]int{}
	for _, t := range tags {
		if _, ok := position[t.Repo]; !ok {
			position[t.Repo] = len(p.Repositories)
			p.Repositories = append(p.Repositories, api.OwnRepository{Name: ownName(t.Repo), Published: t.Created})
		}
		countRelease(&p.ReleaseCounts, t)
		addToRepository(&p.Repositories[position[t.Repo]], t)
	}
	p.Repositories, p.RepositoriesTotal = p.Repositories[:min(len(position), maxRows)], len(position)
	return &p
}

func ownName(repo string) string { return authorlog.SelfAuthor + "/" + repo }

func keeperLacks(t retention.TagCopies) bool { return !t.IsAtKeeper && !t.KeeperAsked.IsZero() }

func countRelease(c *api.ReleaseCounts, t retention.TagCopies) {
	c.Releases++
	if t.IsOnlyHere {
		c.OnlyHere++
	}
	if !t.IsHere && !t.IsAtKeeper {
		c.Unlocated++
	}
	if keeperLacks(t) {
		c.KeeperLacks++
	}
}

func addToRepository(r *api.OwnRepository, t retention.TagCopies) {
	countRelease(&r.ReleaseCounts, t)
	if r.Releases <= maxNames {
		r.Tags = append(r.Tags, t.Tag)
	}
	if t.IsOnlyHere && r.OnlyHere <= maxNames {
		r.OnlyHereTags = append(r.OnlyHereTags, t.Tag)
	}
	if keeperLacks(t) && r.KeeperLacks <= maxNames {
		r.KeeperLacksTags = append(r.KeeperLacksTags, t.Tag)
	}
}

func ownKeeperOf(tags []retention.TagCopies, c signing.KeeperContact, isConnected bool) *api.OwnKeeper {
	k := &api.OwnKeeper{Host: keeper.HostOf(c.Address), Connected: isConnected, LastAnswer: c.Answered}
	hasNewer := map[string]bool{}
	for _, t := range tags {
		if t.IsAtKeeper {
			k.Has++
		} else if keeperLacks(t) && !hasNewer[t.Repo] {
			k.LacksNewest = append(k.LacksNewest, ownName(t.Repo)+":"+t.Tag)
		}
		hasNewer[t.Repo] = true
		if k.Checked.IsZero() || (!t.KeeperAsked.IsZero() && t.KeeperAsked.Before(k.Checked)) {
			k.Checked = t.KeeperAsked
		}
		if t.KeeperAsked.After(k.LastAnswer) {
			k.LastAnswer = t.KeeperAsked
		}
	}
	k.Unreachable = !isConnected && c.Failed.After(k.LastAnswer)
	return k
}

// KeeperProblem returns what needs attention about the keeper of p, which may be nil.
func KeeperProblem(p *api.Publishing) *health.Problem {
	if p == nil || p.Keeper == nil {
		return nil
	}
	return health.OwnKeeper(p.Keeper.Host, p.Keeper.Unreachable, p.Keeper.LacksNewest)
}
