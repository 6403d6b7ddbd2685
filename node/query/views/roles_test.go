package views

import (
	"strconv"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

func TestPublishingIsBounded(t *testing.T) {
	t.Parallel()
	var tags []retention.TagCopies
	for i := range 600 {
		tags = append(tags, retention.TagCopies{Repo: strconv.Itoa(i % 60), Tag: strconv.Itoa(i), IsHere: i > 0, IsOnlyHere: i > 0})
	}
	p := publishingOf(tags)
	if p.ReleaseCounts != (api.ReleaseCounts{Releases: 600, OnlyHere: 599, Unlocated: 1}) ||
		p.RepositoriesTotal != 60 || len(p.Repositories) != maxRows {
		t.Errorf("got %+v in %d of %d", p.ReleaseCounts, len(p.Repositories), p.RepositoriesTotal)
	}
	if r := p.Repositories[0]; len(r.Tags) != maxNames || len(r.OnlyHereTags) != maxNames || r.OnlyHereTags[0] != "60" {
		t.Errorf("got %+v", r)
	}
}

func TestKeeperProblem(t *testing.T) {
	t.Parallel()
	var never time.Time
	early, late := time.Unix(10, 0), time.Unix(20, 0)
	unknown := retention.TagCopies{}
	has, lacks := retention.TagCopies{IsAtKeeper: true, KeeperAsked: early}, retention.TagCopies{KeeperAsked: late}
	for name, c := range map[string]struct {
		newest, older     retention.TagCopies
		failed            time.Time
		isConnected, want bool
	}{
		"it keeps only the newest": {has, lacks, never, true, false},
		"it lacks the newest":      {lacks, has, never, true, true},
		"it was not asked":         {unknown, has, never, true, false},
		"the connection has ended": {has, unknown, never, false, false},
		"a command failed":         {has, has, late, false, true},
		"it is back":               {has, has, late, true, false},
		"it has answered since":    {has, lacks, early, false, false},
	} {
		k := ownKeeperOf([]retention.TagCopies{c.newest, c.older}, signing.KeeperContact{Failed: c.failed}, c.isConnected)
		if got := KeeperProblem(&api.Publishing{Keeper: k}); (got != nil) != c.want || !k.Checked.Equal(early) {
			t.Errorf("%s: got %+v for %+v", name, got, k)
		}
	}
}
