package trustpolicy

import (
	"errors"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Upstream images have no author. They are scored by their canonical HOST/REPO, and sharing one is not a rating.

// ranAsThirdParty returns the repository of another registry under whose name containers ran image d, provided that
// someone shares d under that name. Only the first name used counts, so a similarly named repository that later serves
// the same bytes gets no credit for the runs.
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
	rt.followed.await(name, d, true) // before the lookup, so that no concurrent share is missed
	shared, err := rt.deps.Catalog.Shares.Torrents(name, d, 1)
	if err != nil || len(shared) == 0 {
		return repo, err
	}
	rt.followed.await(name, d, false)
	return index.Repo{Name: name}, nil
}

// thirdPartyName returns the upstream repository under whose name containers were created from image d, or "".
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

// await sets whether scores are recomputed when an author starts sharing image d of repo, a repository in another
// registry.
func (h *watchedAuthors) await(repo string, d digest.Digest, wanted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if wanted {
		h.awaited[repo+"@"+string(d)] = true
	} else {
		delete(h.awaited, repo+"@"+string(d))
	}
}

// isAwaited reports whether s shares an image that ran locally and was not shared before. The caller must hold h.mu.
func (h *watchedAuthors) isAwaited(s *ledger.Share) bool {
	at := s.Registry + "/" + s.Repo + "@"
	return h.awaited[at+string(s.Root().Digest)] || h.awaited[at+string(s.Image.Digest)]
}

// isOwn reports whether the person who would be rating their own image by rating d, an image of another registry. That
// is so if they also released d, or if the user trusts them only through someone who did.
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
