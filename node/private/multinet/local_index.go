package multinet

import (
	"context"
	"errors"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/author/talk"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// LocalIndex implements [Index] with the data that this node stores for one network. It never asks peers about an
// unknown image, author or thread ID, because that would disclose the IDs of one network to another.
type LocalIndex struct {
	Me        ledger.AuthorID
	Store     *store.Store
	Blobs     *blobs.Store
	Ledger    *ledger.Ledger
	Pushed    signing.LocalRegistry
	Signer    *signing.Signer
	Rater     *trustpolicy.Rater
	Collector *retention.Collector
	Talk      *talk.Talk
}

// Image returns what this network knows locally about the image id, which is a digest, a digest prefix or a magnet
// link.
func (x LocalIndex) Image(ctx context.Context, id string) (p Presence, err error) {
	if p.Listed, err = x.Collector.HasImage(ctx, id); err != nil {
		return p, err
	}
	if m, err := metainfo.ParseMagnet(id); err == nil {
		releases, err := x.Store.ReleasesOf(m.Infohash.String())
		p.Released = len(releases) > 0
		return p, err
	}
	var digests []digest.Digest
	if d, ok := image.MeantDigest(id); ok {
		digests = append(digests, d)
	} else if prefix, ok := image.BareDigest(id); ok {
		digests, err = x.Store.DigestsFrom(prefix)
	}
	for _, d := range digests {
		err = errors.Join(err, x.addDigest(&p, d))
	}
	return p, err
}

// addDigest adds what the network knows about d to p.
func (x LocalIndex) addDigest(p *Presence, d digest.Digest) error {
	if _, err := x.Blobs.Stat(d); err == nil {
		p.Stored = true
	}
	releases, err := x.Store.ReleasesOfDigest(d)
	if err != nil {
		return err
	}
	entries, err := x.Store.Shares(d.String(), "", 1)
	if err != nil {
		return err
	}
	for _, at := range releases {
		entries = append(entries, store.EntryAt(at))
	}
	statements, err := x.Store.About(d.String(), x.Me)
	isMine := func(at store.EntryAt) bool { return at.Author == x.Me }
	p.Released = p.Released || len(entries) > 0
	p.Signed = p.Signed || len(statements) > 0 || slices.ContainsFunc(entries, isMine)
	return err
}

// HasAuthor reports whether this network knows the author with the given full or short ID.
func (x LocalIndex) HasAuthor(ctx context.Context, id string) (bool, error) {
	if author, err := ledger.ParseAuthorID(id); err == nil {
		_, err := x.Ledger.Head(author)
		return err == nil, ignoreUnknown(err)
	}
	matches, err := x.Rater.FullAuthors(ctx, id)
	return len(matches) > 0, ignoreUnknown(err)
}

// HasThread reports whether this network knows the discussion thread with the given ID.
func (x LocalIndex) HasThread(ctx context.Context, id string) (bool, error) {
	_, err := x.Talk.Threads(ctx, api.TalkRequest{Thread: id})
	return err == nil, ignoreUnknown(err)
}

// Unreleased returns the digest of the image that was pushed to the local registry as name but not published, or "" if
// there is none.
func (x LocalIndex) Unreleased(ctx context.Context, name string) (digest.Digest, error) {
	d, err := x.Signer.Unreleased(ctx, name, x.Pushed)
	return d, ignoreUnknown(err)
}

// ignoreUnknown returns nil if err means that an image name is unknown or malformed, and err otherwise. Such errors
// are left for the user's actual request to report, after its network has been chosen.
func ignoreUnknown(err error) error {
	if api.IsNoRelease(err) {
		return nil
	}
	return err
}
