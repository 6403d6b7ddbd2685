package news

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
)

// authorItem returns the most urgent notification about list, the local images of an author's repository repo. It
// returns nil if there is nothing to report.
func (n *News) authorItem(ctx context.Context, repo seed.Repo, list []*localImage) (*item, error) {
	var revoked, retagged []imageStatus
	for _, h := range list {
		s, err := n.statusOf(ctx, repo, h)
		if err != nil {
			return nil, err
		}
		switch {
		case s.revokedReason != "" && (s.current == nil || len(h.containers) > 0):
			revoked = append(revoked, s)
		case s.current != nil:
			retagged = append(retagged, s)
		}
	}
	tags, err := n.tagsOf(ctx, repo)
	if err != nil {
		return nil, err
	}
	if len(revoked) > 0 {
		i := n.revokedItem(repo, revoked, revoked[0].replacements(tags))
		isNewer := func(h *localImage) bool { return i.Newer == n.refOf(repo, h.tag) }
		if len(i.RunsAs) == 0 && n.hasImage(revoked[0].image) && slices.ContainsFunc(list, isNewer) {
			i.Command = n.command("rm " + i.Ref) // the newer one is here, and nobody runs this one
		}
		return i, nil
	}
	if i, err := n.newerItem(ctx, repo, list, tags); i != nil || err != nil {
		return i, err
	}
	if len(retagged) > 0 {
		return n.retaggedItem(repo, retagged[0]), nil
	}
	return nil, nil
}

// hasImage reports whether the image is in this node's store, and not only in Docker.
func (n *News) hasImage(h *localImage) bool {
	return slices.ContainsFunc(h.roots, func(d digest.Digest) bool { return len(n.deps.Inventory.WithBlob(d)) > 0 })
}

// imageStatus says whether a local image has been revoked or its tag has moved.
type imageStatus struct {
	image         *localImage
	revokedReason string        // why the author revoked the image; "" if it is not revoked
	current       *index.Record // the tag's valid release, if it is now another image
}

// replacements returns the tags to recommend instead of a revoked image, the best first. That is the same tag if the
// author has published a new image under it, or else its upgrades among tags.
func (s imageStatus) replacements(tags []string) []string {
	if s.current != nil {
		return []string{s.image.tag}
	}
	return upgrades(s.image.tag, tags)
}

func (n *News) statusOf(ctx context.Context, repo seed.Repo, h *localImage) (s imageStatus, err error) {
	s.image = h
	rec, err := n.deps.Catalog.Resolve(ctx, repo.Author, repo.Name, h.tag)
	if api.IsNotFound(err) || errors.Is(err, ledger.ErrNotFound) {
		s.revokedReason, err = n.revokedReason(ctx, repo, h)
		return s, err
	}
	if err != nil {
		return s, err
	}
	if len(h.roots) == 0 || slices.Contains(h.roots, rec.Digest) {
		s.revokedReason = rec.Revoked
		return s, nil
	}
	if s.revokedReason, err = n.revokedReason(ctx, repo, h); rec.Revoked == "" {
		s.current = &rec
	}
	return s, err
}

// revokedReason returns why the author of repo revoked local image h, or "" if one of h's releases is still valid. If
// h was ever published under h.tag, only the releases under that tag are considered.
func (n *News) revokedReason(ctx context.Context, repo seed.Repo, h *localImage) (string, error) {
	var releases, tagged []index.Record
	for _, root := range h.roots {
		places, err := n.deps.Releases.ReleasesOfDigestBy(root, repo.Author)
		if err != nil {
			return "", err
		}
		for _, at := range places {
			rec, err := n.deps.Catalog.RecordAt(ctx, at)
			if err != nil {
				return "", err
			}
			if rec.Repo != repo.Name {
				continue
			}
			if releases = append(releases, rec); rec.Tag == h.tag {
				tagged = append(tagged, rec)
			}
		}
	}
	if len(tagged) > 0 {
		releases = tagged
	}
	if len(releases) == 0 || slices.ContainsFunc(releases, func(r index.Record) bool { return r.Revoked == "" }) {
		return "", nil
	}
	meant, err := n.deps.Catalog.ResolvePinned(ctx, releases[0])
	return meant.Revoked, err
}

// tagsOf returns the tags of repo that are not revoked.
func (n *News) tagsOf(ctx context.Context, repo seed.Repo) (all []string, err error) {
	const page = 1000
	for after := ""; ctx.Err() == nil; {
		tags, err := n.deps.Tags(repo.Author, repo.Name, after, page)
		if err != nil {
			return nil, err
		}
		for _, t := range tags {
			if after = t.Name; !t.Revoked {
				all = append(all, t.Name)
			}
		}
		if len(tags) < page {
			break
		}
	}
	return all, ctx.Err()
}

// revokedItem returns one notification for all revoked local images of repo; there must be at least one. newer has the
// tags to recommend instead, the best first.
func (n *News) revokedItem(repo seed.Repo, revoked []imageStatus, newer []string) *item {
	first := revoked[0]
	i := &item{NewsItem: api.NewsItem{Kind: api.NewsRevoked, Ref: n.refOf(repo, first.image.tag), Digest: first.image.digest()}, subject: repo.String()}
	var what []string
	for _, s := range revoked {
		i.setContainers(s.image)
		what = append(what, s.image.tag+"@"+s.image.digest())
		if i.Reason == "" {
			i.Reason = revocationReason(s.revokedReason)
		}
	}
	slices.Sort(what)
	i.dedupKey = digest.FromString(strings.Join(what, " ")).Encoded()
	why, others := "its author revoked it", ""
	if i.Reason != "" {
		why = strconv.Quote(i.Reason)
	} else if strings.HasPrefix(first.revokedReason, ledger.ReasonWithdrawn) {
		why = ledger.ReasonWithdrawn
	}
	switch len(revoked) {
	case 1:
	case 2:
		others = "so is " + revoked[1].image.tag
	default:
		others = fmt.Sprintf("so are %d others that you have", len(revoked)-1)
	}
	i.Text, i.Command = sentence(why, others, i.runningText()), n.command("search "+repo.Name)
	if len(newer) > 0 {
		i.Newer = n.refOf(repo, newer[0])
		i.Command = n.updateCommand(repo, first.image, newer[0])
	}
	if len(newer) > 1 {
		n.addNewest(i, repo, newer[1])
	}
	return i
}

// addNewest adds a second offer to i: tag, which is the newest release of a later major version.
func (n *News) addNewest(i *item, repo seed.Repo, tag string) {
	i.Newest = n.refOf(repo, tag)
	i.Text = sentence(i.Text, "the newest of all is "+tag)
}

// revocationReason extracts the author's quoted reason from the end of the ledger's description of a revocation.
func revocationReason(why string) string {
	_, quoted, _ := strings.Cut(why, ", saying ")
	text, err := strconv.Unquote(quoted)
	if err != nil {
		return ""
	}
	return sanitizeLine(text)
}

// newerItem returns a notification that tags contains a newer version of a local image in list, or nil if it does not.
// It compares with the running images or, if none is running, with the newest local ones.
func (n *News) newerItem(ctx context.Context, repo seed.Repo, list []*localImage, tags []string) (*item, error) {
	for at, h := range list {
		if at > 0 && len(h.containers) == 0 && (len(list[0].containers) > 0 || !isFirstOfKind(list[:at], h)) {
			continue
		}
		offers, err := n.upgradesOf(ctx, repo, h, tags)
		if err != nil {
			return nil, err
		}
		if len(offers) == 0 {
			continue
		}
		i := n.newerThan(repo, h, offers[0])
		if len(offers) > 1 {
			n.addNewest(i, repo, offers[1].Tag)
			i.dedupKey += " " + offers[1].Tag
		}
		return i, nil
	}
	return nil, nil
}

// upgradesOf returns the releases of h's upgrades among tags, except those that are the same image under a newer tag.
func (n *News) upgradesOf(
	ctx context.Context, repo seed.Repo, h *localImage, tags []string,
) (offers []index.Record, _ error) {
	for _, tag := range upgrades(h.tag, tags) {
		rec, err := n.deps.Catalog.Resolve(ctx, repo.Author, repo.Name, tag)
		if api.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !slices.Contains(h.roots, rec.Digest) {
			offers = append(offers, rec)
		}
	}
	return offers, nil
}

// isFirstOfKind reports whether h's tag is a version number of a variant that none of the images in the slice before
// has. For example, 1.2-alpine and 1.2 are different variants.
func isFirstOfKind(before []*localImage, h *localImage) bool {
	v, ok := parseVersion(h.tag)
	return ok && !slices.ContainsFunc(before, func(b *localImage) bool {
		w, ok := parseVersion(b.tag)
		return ok && w.kind == v.kind
	})
}

func (n *News) newerThan(repo seed.Repo, h *localImage, rec index.Record) *item {
	i := &item{NewsItem: api.NewsItem{
		Kind: api.NewsNewer, Ref: n.refOf(repo, h.tag), Digest: h.digest(), Newer: n.refOf(repo, rec.Tag),
	}, subject: repo.String(), dedupKey: rec.Tag + "@" + rec.Digest.String()}
	i.setContainers(h)
	text := "you have " + h.tag
	if len(h.containers) > 0 {
		text = "you run " + h.tag
	}
	standing := ""
	if s, _ := n.deps.Standing(repo.Author, repo.Name); s != nil {
		standing = fmt.Sprintf("standing %d/100 (%d people)", s.Score, s.People)
		if s.People == 1 {
			standing = fmt.Sprintf("standing %d/100 (1 person)", s.Score)
		}
	}
	i.Text, i.Command = sentence(text, standing), n.updateCommand(repo, h, rec.Tag)
	return i
}

// retaggedItem returns a notification that the author has published another image under a local image's tag. Its kind
// is Newer if the local image was revoked, and Moved otherwise.
func (n *News) retaggedItem(repo seed.Repo, s imageStatus) *item {
	ref := n.refOf(repo, s.image.tag)
	i := &item{NewsItem: api.NewsItem{
		Kind: api.NewsMoved, Ref: ref, Digest: s.image.digest(), Newer: ref,
		Command: n.updateCommand(repo, s.image, s.image.tag),
	}, subject: repo.String(), dedupKey: s.current.Digest.String()}
	i.setContainers(s.image)
	text := movedText
	if s.revokedReason != "" {
		i.Kind, i.Reason = api.NewsNewer, revocationReason(s.revokedReason)
		text = "yours was revoked, and released again"
		if i.Reason != "" {
			text = "yours was revoked (" + strconv.Quote(i.Reason) + "), and released again"
		}
	}
	i.Text = sentence(text, i.runningText())
	return i
}
