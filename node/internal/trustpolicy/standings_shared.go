package trustpolicy

import (
	"errors"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// Images of other registries have no author. Their repository is HOST/REPO, by its one name, and
// sharing them says nothing of what they are worth.

// ranAsThirdParty finds the repository of another registry as whose image something ran here, if it is
// shared as that. The first name by which it ran counts: one that gives the same bytes later, as a
// lookalike does, inherits nothing.
func (rt *Rater) ranAsThirdParty(d digest.Digest) (repo index.Repo, err error) {
	key := "named/" + string(d)
	name, err := rt.loadAttribution(key)
	if errors.Is(err, kv.ErrNotFound) {
		if name = rt.thirdPartyName(d); name != "" {
			rt.saveAttribution(key, name)
		}
		err = nil
	}
	if err != nil || name == "" {
		return repo, err
	}
	rt.followed.await(name, d, true) // before it is asked: who shares it meanwhile is not missed
	shared, err := rt.deps.Catalog.Shares.Torrents(name, d, 1)
	if err != nil || len(shared) == 0 {
		return repo, err
	}
	rt.followed.await(name, d, false)
	return index.Repo{Name: name}, nil
}

// thirdPartyName is the repository by whose name containers were made of an image; "" where it is
// none of another registry.
func (rt *Rater) thirdPartyName(d digest.Digest) string {
	for _, ran := range rt.deps.Journal.Names(d) {
		name := rt.deps.Catalog.Normalize(ran)
		if host, _, ok := strings.Cut(name, "/"); name != image.Meant(ran) && !(ok && upstream.IsHost(host)) {
			continue // it was pushed to this node's registry
		}
		if ref, ok, err := rt.deps.Catalog.Shares.ParseUpstreamRef(name); err == nil && ok {
			return ref.Name()
		}
	}
	return ""
}

// await has it noticed when somebody shares an image that ran here as one of a repository.
func (h *watchedAuthors) await(repo string, d digest.Digest, wanted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if wanted {
		h.awaited[repo+"@"+string(d)] = true
	} else {
		delete(h.awaited, repo+"@"+string(d))
	}
}

// isAwaited tells whether an image ran here and nobody shared it; the caller holds h.mu.
func (h *watchedAuthors) isAwaited(s *ledger.Share) bool {
	at := s.Registry + "/" + s.Repo + "@"
	return h.awaited[at+string(s.Root().Digest)] || h.awaited[at+string(s.Image.Digest)]
}

// isOwn tells whether somebody's word on an image of another registry is one on an own image, as
// that is what she released too, or somebody for whom she alone vouches speaks for her.
func (w *scoring) isOwn(who string, d digest.Digest) (bool, error) {
	publishers, err := w.standings.releasers(d)
	return slices.ContainsFunc(publishers, func(author ledger.AuthorID) bool {
		publisher := w.circle.owner[author]
		return publisher != "" && (publisher == who || w.circle.weightsFor(publisher)[who] == 0)
	}), err
}

// releasers are the authors who released an image.
func (rt *Rater) releasers(d digest.Digest) (all []ledger.AuthorID, err error) {
	places, err := rt.deps.Store.ReleasesOfDigest(d)
	for _, at := range places {
		all = append(all, at.Author)
	}
	return all, err
}
