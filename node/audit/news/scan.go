package news

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/upstream"
)

// findItems returns the notifications for the local images in have, most urgent first. It may reuse a repository's
// cached result unless the repository is in stale.
func (n *News) findItems(ctx context.Context, have inventory, stale map[seed.Repo]bool) (now []item, err error) {
	now = []item{}
	found := make(map[seed.Repo]finding, len(have))
	frozen := map[ledger.AuthorID]*item{}
	for repo, list := range have {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		slices.SortFunc(list, inUseFirst)
		if upstream.IsHost(string(repo.Author)) {
			if i := n.movedItem(repo, list); i != nil {
				now = append(now, *i)
			}
			continue
		}
		why, err := n.deps.FrozenReason(repo.Author)
		if err != nil {
			return nil, err
		}
		if why != "" {
			n.addFrozen(frozen, repo, list, why)
			continue
		}
		f, known := n.found[repo]
		if of := fingerprint(list); !known || stale[repo] || f.fingerprint != of {
			f = finding{fingerprint: of}
			if f.item, err = n.authorItem(ctx, repo, list); err != nil {
				return nil, fmt.Errorf("looking for news of %s: %w", repo, err)
			}
		}
		if found[repo] = f; f.item != nil {
			now = append(now, *f.item)
		}
	}
	n.found = found
	for _, i := range frozen {
		now = append(now, *i)
	}
	slices.SortFunc(now, urgentFirst)
	return now, nil
}

// fingerprint returns a string that changes when a repository's local images or their containers change.
func fingerprint(list []*localImage) string {
	var b strings.Builder
	for _, h := range list {
		fmt.Fprintln(&b, h.tag, h.roots, h.containers, h.names)
	}
	return b.String()
}

// inUseFirst sorts running images first, and then by descending version.
func inUseFirst(a, b *localImage) int {
	if x, y := len(a.containers) > 0, len(b.containers) > 0; x != y {
		if x {
			return -1
		}
		return 1
	}
	v, isV := parseVersion(a.tag)
	w, isW := parseVersion(b.tag)
	if isV && isW && v.kind == w.kind {
		if c := w.compare(v); c != 0 {
			return c
		}
	}
	return cmp.Or(cmp.Compare(a.tag, b.tag), slices.Compare(a.roots, b.roots))
}

func urgentFirst(a, b item) int {
	runs := func(i item) int { return min(len(i.RunsAs), 1) }
	return cmp.Or(
		cmp.Compare(slices.Index(Kinds(), a.Kind), slices.Index(Kinds(), b.Kind)),
		cmp.Compare(runs(b), runs(a)),
		cmp.Compare(a.Ref, b.Ref),
	)
}

// addFrozen adds list, the local images of repo, to the notification that their author's log is frozen (no longer
// accepted) for the reason why. frozen holds one such notification per author.
func (n *News) addFrozen(frozen map[ledger.AuthorID]*item, repo seed.Repo, list []*localImage, why string) {
	i := frozen[repo.Author]
	if i == nil || (len(i.RunsAs) == 0 && len(list[0].containers) > 0) {
		runs := []string(nil)
		if i != nil {
			runs = i.RunsAs
		}
		i = &item{NewsItem: api.NewsItem{
			Kind: api.NewsFrozen, Ref: n.refOf(repo, list[0].tag), Digest: list[0].digest(), Reason: why, RunsAs: runs,
			Command: n.command("author show " + n.deps.Names.NameOf(repo.Author)),
		}, subject: string(repo.Author), dedupKey: why}
		frozen[repo.Author] = i
	}
	i.setContainers(list...)
	i.Text = sentence("its author signed "+why+", so nothing new by them counts", i.runningText())
}

// setContainers adds the containers of the given images to i.RunsAs.
func (i *item) setContainers(list ...*localImage) {
	for _, h := range list {
		i.RunsAs = append(i.RunsAs, h.containers...)
	}
	slices.Sort(i.RunsAs)
	i.RunsAs = slices.Compact(i.RunsAs)
	if len(i.RunsAs) > maxContainers {
		i.RunsAs = i.RunsAs[:maxContainers]
	}
}

// maxContainers limits the length of Item.RunsAs.
const maxContainers = 10

// runningText names the containers that run the item's image, or returns "" if there are none.
func (i *item) runningText() string {
	if len(i.RunsAs) == 0 {
		return ""
	}
	names := i.RunsAs
	if len(names) > 3 {
		names = append(slices.Clone(names[:2]), fmt.Sprintf("%d others", len(i.RunsAs)-2))
	}
	return "runs here as " + strings.Join(names, ", ")
}

// sentence joins its parts that are not empty.
func sentence(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), "; ")
}

func (h *localImage) digest() string {
	if len(h.roots) == 0 {
		return ""
	}
	return h.roots[0].String()
}

// refOf returns an image's display name. Docker Hub names are shortened as in docker: postgres:17.
func (n *News) refOf(repo seed.Repo, tag string) string {
	name := n.nameOf(repo)
	if tag != "" {
		name += ":" + tag
	}
	return name
}

// nameOf returns the user's name for repo.
func (n *News) nameOf(repo seed.Repo) string {
	switch {
	case !upstream.IsHost(string(repo.Author)):
		return n.deps.Names.NameOf(repo.Author) + "/" + repo.Name
	case repo.Author == "docker.io":
		return strings.TrimPrefix(repo.Name, "library/")
	}
	return repo.String()
}
