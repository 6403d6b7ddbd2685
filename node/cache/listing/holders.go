package listing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Members ask each other which cached images they have completely:
//
//	holds  {"keys":["9f86…","60303…"]}  → {"name":"ci-3","held":{"1":["linux/amd64"]}}
//
// A key is the first half of the SHA-256 of HOST/REPO@DIGEST. So a request reveals neither names nor digests, and a
// digest alone finds only published and shared images. The response has the complete platforms by the key's position.
// If the request has "platforms", "offered" says which of those each held image is built for. Unknown fields are ignored.
type (
	holdsRequest struct {
		Keys      []string `json:"keys"`
		Platforms []string `json:"platforms,omitempty"`
	}
	holdsResponse struct {
		Name    string           `json:"name,omitempty"` // the host name
		Held    map[int][]string `json:"held"`
		Offered map[int][]string `json:"offered,omitempty"`
	}
)

const (
	// maxHeldPlatforms limits the platforms of one image in a response.
	maxHeldPlatforms = 32
)

// Holders is the result of [Cache.Holders].
type Holders struct {
	Of      [][]api.CacheHolder // for each image: this node first, and then by name
	Offered map[int][]string    // for each image with a holder: those of the given platforms that it is built for
	Unknown int                 // members that did not answer or are too old, and so may have any of the images
}

// Key returns the hash by which members name the image.
func (id ImageID) Key() string {
	sum := sha256.Sum256([]byte(id.Repository + "@" + id.Digest.String()))
	return hex.EncodeToString(sum[:sha256.Size/2])
}

// HasSite reports whether [Cache.Holders] can ask members.
func (c *Cache) HasSite() bool { return c.deps.Site.HasSecret() }

// Holders returns the nodes that have each image, with one request to each member. The images need not be cached here.
// Without a site, it looks only at this node.
func (c *Cache) Holders(ctx context.Context, ids []ImageID, platforms ...string) (Holders, error) {
	if len(ids) > api.MaxHolderQuery {
		return Holders{}, fmt.Errorf("%w: more than %d images", api.ErrBadRequest, api.MaxHolderQuery)
	}
	q := holdsRequest{Platforms: platforms[:min(len(platforms), maxHeldPlatforms)]}
	for _, id := range ids {
		q.Keys = append(q.Keys, id.Key())
	}
	own, err := c.held(access.Local, q)
	if err != nil {
		return Holders{}, err
	}
	all := Holders{Of: make([][]api.CacheHolder, len(ids)), Offered: map[int][]string{}}
	if c.HasSite() && len(ids) > 0 {
		if all, err = c.askMembers(ctx, q); err != nil {
			return Holders{}, err
		}
	}
	var me api.SiteMember
	if c.deps.Site.IsOnline() {
		me = c.deps.Site.LocalMember()
	}
	maps.Copy(all.Offered, own.Offered)
	for i, platforms := range own.Held {
		all.Of[i] = slices.Insert(all.Of[i], 0, api.CacheHolder{Peer: me.Peer, Name: me.Name, Self: true, Platforms: platforms})
	}
	return all, nil
}

func (c *Cache) askMembers(ctx context.Context, q holdsRequest) (Holders, error) {
	of, offered := make([][]api.CacheHolder, len(q.Keys)), map[int][]string{}
	missed, err := c.deps.Site.AskMembers(ctx, peers.OpHolds, peers.Encode(q), func(from api.SiteMember, b []byte) error {
		a, err := decodeHoldsResponse(b, len(q.Keys))
		maps.Copy(offered, a.Offered)
		for i, platforms := range a.Held {
			of[i] = append(of[i], api.CacheHolder{Peer: from.Peer, Name: a.Name, Platforms: platforms})
		}
		return err
	})
	for _, holders := range of {
		slices.SortFunc(holders, compareHolders)
	}
	return Holders{Of: of, Offered: offered, Unknown: len(missed)}, err
}

func compareHolders(a, b api.CacheHolder) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Peer, b.Peer))
}

// validPlatforms reports whether a member's list of platforms is short and canonical.
func validPlatforms(all []string) bool {
	isMalformed := func(platform string) bool { return platform == "" || canonicalPlatform(platform) != platform }
	return len(all) <= maxHeldPlatforms && !slices.ContainsFunc(all, isMalformed)
}

// HandleHolds tells a member which of the images in its request this node can serve completely.
func (c *Cache) HandleHolds(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	if !c.HasSite() || !c.deps.Site.IsMember(from) {
		return nil, api.ErrNotFound
	}
	q, err := decodeHoldsRequest(req)
	if err != nil {
		return nil, err
	}
	a, err := c.held(access.Member, q)
	if err != nil {
		return nil, err
	}
	a.Name = c.deps.Site.LocalMember().Name
	return peers.Encode(a), nil
}

// held answers q with what this node can serve completely to role.
func (c *Cache) held(role access.Role, q holdsRequest) (holdsResponse, error) {
	positions := map[string][]int{}
	for i, key := range q.Keys {
		positions[key] = append(positions[key], i)
	}
	found, err := c.records(func(id ImageID) bool { return positions[id.Key()] != nil })
	if err != nil {
		return holdsResponse{}, fmt.Errorf("looking for cached images: %w", err)
	}
	for _, seeded := range slices.Concat(c.deps.Inventory.All(), c.deps.Inventory.Partial()) {
		root := seeded.Record.Root
		if id := (ImageID{Digest: root.Digest}); positions[id.Key()] != nil {
			found[id] = &CachedImage{Root: image.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size}}
		}
	}
	a := holdsResponse{Held: map[int][]string{}, Offered: map[int][]string{}}
	isUnasked := func(platform string) bool { return !slices.Contains(q.Platforms, platform) }
	for id, img := range found {
		if content := c.inspectFor(role, *img); content.Complete && !c.isBlocked(*img) {
			offered := slices.DeleteFunc(content.Platforms, isUnasked)
			for _, i := range positions[id.Key()] {
				a.Held[i] = content.Here[:min(len(content.Here), maxHeldPlatforms)]
				if len(offered) > 0 {
					a.Offered[i] = offered
				}
			}
		}
	}
	return a, nil
}

func decodeHoldsRequest(b []byte) (q holdsRequest, err error) {
	if json.Unmarshal(b, &q) != nil || len(q.Keys) > api.MaxHolderQuery || len(q.Platforms) > maxHeldPlatforms {
		return holdsRequest{}, fmt.Errorf("%w: invalid request for held images", api.ErrMalformed)
	}
	return q, nil
}

// decodeHoldsResponse decodes and validates the response to a request with the given number of keys.
func decodeHoldsResponse(b []byte, keys int) (a holdsResponse, err error) {
	ok := json.Unmarshal(b, &a) == nil && a.Held != nil
	for _, list := range []map[int][]string{a.Held, a.Offered} {
		for i, platforms := range list {
			ok = ok && i >= 0 && i < keys && validPlatforms(platforms)
		}
	}
	if !ok {
		return holdsResponse{}, fmt.Errorf("%w: invalid list of held images", api.ErrMalformed)
	}
	a.Name = peers.CleanText(a.Name, site.MaxHostname)
	return a, nil
}
