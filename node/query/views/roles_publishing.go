package views

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Publishing describes the current releases of your tags, without revoked ones and signatures.
type Publishing struct {
	ReleaseCounts
	Repositories      []OwnRepository `json:"repositories"` // 50 at most, the one with the newest release first
	RepositoriesTotal int             `json:"repositories_total"`
	Keeper            *OwnKeeper      `json:"keeper,omitempty"`
}

// ReleaseCounts counts your releases by who holds them.
type ReleaseCounts struct {
	Releases    int `json:"releases"`
	OnlyHere    int `json:"only_here"`    // no other node is known to hold them
	Unlocated   int `json:"unlocated"`    // they are not on this disk, and your keeper has not confirmed them
	KeeperLacks int `json:"keeper_lacks"` // your keeper did not have them when it was last asked
}

// OwnRepository is a repository in which you have published.
type OwnRepository struct {
	Name string `json:"name"`
	ReleaseCounts
	Published       time.Time `json:"published"`                   // the time of its newest release
	Tags            []string  `json:"tags"`                        // the newest 5
	OnlyHereTags    []string  `json:"only_here_tags,omitempty"`    // the newest 5
	KeeperLacksTags []string  `json:"keeper_lacks_tags,omitempty"` // the newest 5
}

// OwnKeeper describes your keeper's last known state. A restart of this node resets it.
type OwnKeeper struct {
	Host       string    `json:"host"`
	Connected  bool      `json:"connected"`
	Has        int       `json:"has"`              // number of releases that it had when it was last asked
	Checked    time.Time `json:"checked,omitzero"` // the time of the oldest answer that is counted
	LastAnswer time.Time `json:"last_answer,omitzero"`
	// Unreachable means that the last command could not reach it, and that it has not answered since.
	Unreachable bool `json:"unreachable,omitempty"`

	// LacksNewest names those that it lacks among the newest releases of all repositories. It is not sent to clients.
	LacksNewest []string `json:"-"`
}

// Publishing returns nil unless the node's author has a release.
func (r *RoleReader) Publishing(ctx context.Context) (*Publishing, error) {
	tags, err := r.deps.Pinner.OwnCopies(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing your releases: %w", err)
	}
	if len(tags) == 0 {
		return nil, nil
	}
	p := publishingOf(tags)
	if c := r.deps.OwnKeeper(); c.Address != "" && r.deps.Net != nil {
		p.Keeper = ownKeeperOf(tags, c, slices.Contains(r.deps.Net.Connected(), c.Peer))
	}
	return p, nil
}

func publishingOf(tags []retention.TagCopies) *Publishing {
	var p Publishing
	position := map[string]int{}
	for _, t := range tags {
		if _, ok := position[t.Repo]; !ok {
			position[t.Repo] = len(p.Repositories)
			p.Repositories = append(p.Repositories, OwnRepository{Name: ownName(t.Repo), Published: t.Created})
		}
		p.count(t)
		p.Repositories[position[t.Repo]].add(t)
	}
	p.Repositories, p.RepositoriesTotal = p.Repositories[:min(len(position), maxRows)], len(position)
	return &p
}

func ownName(repo string) string { return authorlog.SelfAuthor + "/" + repo }

func keeperLacks(t retention.TagCopies) bool { return !t.IsAtKeeper && !t.KeeperAsked.IsZero() }

func (c *ReleaseCounts) count(t retention.TagCopies) {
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

func (r *OwnRepository) add(t retention.TagCopies) {
	r.count(t)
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

func ownKeeperOf(tags []retention.TagCopies, c signing.KeeperContact, isConnected bool) *OwnKeeper {
	k := &OwnKeeper{Host: keeper.HostOf(c.Address), Connected: isConnected, LastAnswer: c.Answered}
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
func KeeperProblem(p *Publishing) *health.Problem {
	if p == nil || p.Keeper == nil {
		return nil
	}
	return health.OwnKeeper(p.Keeper.Host, p.Keeper.Unreachable, p.Keeper.LacksNewest)
}
