package listing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// memberCopies is what members say about an image that this node lacks. It is only shown, and never decides a pull.
type memberCopies struct {
	content CachedContent
	holders []api.CacheHolder
}

// A memberMatch is one image in one member's response.
type memberMatch struct {
	memberImage
	holder api.CacheHolder
}

// SearchMembers returns the images that other members have, and whose names and digests contain all terms, the most
// recently pulled first. It omits the names in own, the result of [Cache.List]. Members never list private images.
func (c *Cache) SearchMembers(ctx context.Context, own []CachedImage, terms []string) ([]CachedImage, error) {
	q := cachedRequest{Terms: terms}
	if !c.HasSite() || !q.isValid() {
		return nil, nil
	}
	var matches []memberMatch
	_, err := c.deps.Site.AskMembers(ctx, peers.OpCached, peers.Encode(q), func(from api.SiteMember, b []byte) error {
		a, err := decodeCachedResponse(b)
		for _, m := range a.Images {
			matches = append(matches, memberMatch{m, api.CacheHolder{Peer: from.Peer, Name: a.Name, Platforms: m.Held}})
		}
		return err
	})
	return mergeMatches(own, matches), err
}

// mergeMatches returns each image once. If members disagree about a tag, the latest pull gets it.
func mergeMatches(own []CachedImage, matches []memberMatch) (all []CachedImage) {
	slices.SortFunc(matches, func(a, b memberMatch) int {
		return cmp.Or(b.LastPull.Compare(a.LastPull), cmp.Compare(a.Repository, b.Repository), cmp.Compare(a.Digest, b.Digest))
	})
	isOwn, isTaken, positions := map[ImageID]bool{}, map[string]bool{}, map[ImageID]int{}
	for _, img := range own {
		isOwn[img.ID()] = true
		for _, name := range img.Names() {
			isTaken[name] = true
		}
	}
	for _, m := range matches {
		id := ImageID{m.Repository, m.Digest}
		if _, seen := positions[id]; !seen {
			positions[id], all = len(all), append(all, m.untagged())
		}
		img := &all[positions[id]]
		img.manifests = append(img.manifests, m.Manifests...)
		img.atMembers.holders = append(img.atMembers.holders, m.holder)
		for _, tag := range m.Tags {
			if name := m.Repository + ":" + tag; !isTaken[name] {
				isTaken[name], img.Tags = true, append(img.Tags, tag)
			}
		}
	}
	for _, img := range all {
		slices.Sort(img.Tags)
		slices.SortFunc(img.atMembers.holders, compareHolders)
	}
	return slices.DeleteFunc(all, func(img CachedImage) bool { return isOwn[img.ID()] && len(img.Tags) == 0 })
}

func (m memberImage) untagged() CachedImage {
	ref, _ := upstream.ParseRef(m.Repository) // decoding has checked it
	return CachedImage{
		Repository: m.Repository,
		Root:       image.Descriptor{MediaType: m.MediaType, Digest: m.Digest},
		LastPull:   m.LastPull.UTC(),
		Intranet:   m.Intranet,
		PulledAs:   ref,
		atMembers:  &memberCopies{content: CachedContent{Platforms: m.Platforms, Size: m.Size}},
	}
}

// HandleCached answers a member's search with the images that every member may pull from this node.
func (c *Cache) HandleCached(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	if !c.HasSite() || !c.deps.Site.IsMember(from) {
		return nil, api.ErrNotFound
	}
	q, err := decodeCachedRequest(req)
	if err != nil {
		return nil, err
	}
	all, err := c.List()
	if err != nil {
		return nil, err
	}
	a := cachedResponse{Name: c.deps.Site.LocalMember().Name}
	for _, img := range all {
		if len(a.Images) == MaxMemberMatches {
			break
		}
		if img.Private || img.IsImportedList || !q.matches(img) || c.isBlocked(img) {
			continue
		}
		if content := c.inspectFor(access.Member, img); content.Complete {
			a.Images = append(a.Images, memberImageOf(img, content))
		}
	}
	b := peers.Encode(a)
	for len(b) > site.MaxViewResponse {
		a.Images = a.Images[:len(a.Images)/2]
		b = peers.Encode(a)
	}
	return b, nil
}

func (q cachedRequest) matches(img CachedImage) bool {
	text := strings.ToLower(fmt.Sprintln(img.Repository, img.Names(), img.Root.Digest, img.manifests))
	text += strings.ReplaceAll(text, "docker.io/library/", "docker.io/")
	return !slices.ContainsFunc(q.Terms, func(term string) bool { return !strings.Contains(text, strings.ToLower(term)) })
}

func memberImageOf(img CachedImage, content CachedContent) memberImage {
	mediaType, _, _ := strings.Cut(img.Root.MediaType, ";")
	return memberImage{
		Repository: img.Repository,
		Tags:       img.Tags[:min(len(img.Tags), MaxMemberTags)],
		Digest:     img.Root.Digest,
		MediaType:  mediaType,
		Manifests:  img.manifests[:min(len(img.manifests), maxHeldPlatforms)],
		Size:       content.Size,
		LastPull:   img.LastPull,
		Intranet:   img.Intranet,
		Platforms:  content.Platforms[:min(len(content.Platforms), maxHeldPlatforms)],
		Held:       content.Here[:min(len(content.Here), maxHeldPlatforms)],
	}
}
