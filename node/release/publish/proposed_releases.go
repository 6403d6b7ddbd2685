package publish

import (
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// proposedKey is the database key prefix of ProposedRelease records.
const proposedKey = "proposed/"

// ProposedRelease identifies the content of a release that still needs signatures from more of its author's keys.
type ProposedRelease struct {
	Root digest.Digest `json:"root"`
	Map  digest.Digest `json:"map"`
	At   time.Time     `json:"at"`
}

// proposalTTL is how long the image of a release that awaits other key holders' signatures is protected from garbage
// collection.
const proposalTTL = 30 * 24 * time.Hour

// DecodeProposed parses and validates a stored ProposedRelease.
func DecodeProposed(b []byte) (p ProposedRelease, err error) {
	if err := peers.DecodeStrict(b, &p); err != nil {
		return p, err
	}
	return p, errors.Join(image.CheckDigest(p.Root), image.CheckDigest(p.Map))
}

// RetainProposed protects the image root from garbage collection while the log entry that publishes it awaits
// signatures from more of the author's keys. torrents is the digest of the image's blob list.
func (p *Publisher) RetainProposed(root, torrents digest.Digest) error {
	return p.deps.Store.Storage().Update(func(tx kv.Txn) error {
		return tx.Set(proposedKey+root.String(), peers.Encode(ProposedRelease{
			Root: root,
			Map:  torrents,
			At:   p.deps.Clock.Now().UTC(),
		}))
	})
}

// Proposed returns the releases that still need signatures from more of the author's keys. It deletes records older
// than proposalTTL.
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
