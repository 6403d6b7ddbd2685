package images

import (
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/kv"
)

// proposedKey begins the records of releases that wait to be signed.
const proposedKey = "proposed/"

// ProposedRelease is the content of a release that others have yet to sign.
type ProposedRelease struct {
	Root digest.Digest `json:"root"`
	Map  digest.Digest `json:"map"`
	At   time.Time     `json:"at"`
}

// proposalTTL is how long that content is kept.
const proposalTTL = 30 * 24 * time.Hour

// DecodeProposed reads a record of a release that waits to be signed.
func DecodeProposed(b []byte) (p ProposedRelease, err error) {
	if err := peers.DecodeStrict(b, &p); err != nil {
		return p, err
	}
	return p, errors.Join(image.CheckDigest(p.Root), image.CheckDigest(p.Map))
}

// RetainProposed keeps the content of a release, or of an image to share, until it is signed.
func (p *Publisher) RetainProposed(root, torrents digest.Digest) error {
	return p.deps.Store.Storage().Update(func(tx kv.Txn) error {
		return tx.Set(proposedKey+root.String(), peers.Encode(ProposedRelease{Root: root, Map: torrents, At: p.deps.Clock.Now().UTC()}))
	})
}

// Proposed are the releases that wait to be signed. Those that waited for too long
// are forgotten.
func (p *Publisher) Proposed() (all []ProposedRelease, err error) {
	var old []string
	err = p.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(proposedKey, "") {
			if proposed, err := DecodeProposed(b); err == nil && p.deps.Clock.SafeNow().Sub(proposed.At) < proposalTTL {
				all = append(all, proposed)
			} else {
				old = append(old, proposedKey+key)
			}
		}
		return tx.Err()
	})
	if err != nil || len(old) == 0 {
		return all, err
	}
	return all, p.deps.Store.Storage().Update(func(tx kv.Txn) error {
		var errs []error
		for _, key := range old {
			errs = append(errs, tx.Delete(key))
		}
		return errors.Join(errs...)
	})
}
