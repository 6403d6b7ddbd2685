package lazypull

import (
	"encoding/json"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// falseClaimKey + PEER/DIGEST holds a FalseClaim.
const falseClaimKey = "false-claim/"

func falseClaimID(l *layer) string { return l.claimant().String() + "/" + blobOf(l.Mount).String() }

func (s *Starter) loadFalseClaims() error {
	return s.deps.Store.View(func(tx kv.Txn) error {
		for id, b := range tx.Each(falseClaimKey, "") {
			var c api.FalseClaim
			if err := json.Unmarshal(b, &c); err != nil {
				s.log.Warn("cannot read the proof of a false claim", "key", id, "err", err)
				continue
			}
			s.falseClaims[id] = c
			if member, err := peer.Decode(c.Peer); err == nil {
				s.deps.Site.BanMember(member)
			}
		}
		return tx.Err()
	})
}

// convict bans the member whose claim about l was false, and keeps the proof. The caller holds mu.
func (s *Starter) convict(l *layer) {
	member := l.claimant()
	s.log.Error("a member of the site made a false claim about a layer, and is banned",
		"peer", member, "digest", blobOf(l.Mount))
	s.deps.Site.BanMember(member)
	s.deps.Swarm.Ban(member.String())
	s.deps.Peers.Penalize(member, reputation.BadSignature)
	s.saveFalseClaim(falseClaimID(l), api.FalseClaim{
		Peer:   member.String(),
		Image:  l.Image,
		Digest: blobOf(l.Mount).String(),
		Why:    l.Broken,
		Time:   s.deps.Clock.Now().UTC(),
		Claim:  l.Claim,
	})
	for _, other := range s.layers {
		if other.isPending() && other.Digest != l.Digest && other.claimant() == member {
			s.log.Warn("another unverified layer rests on that member's word",
				"image", other.Image, "digest", blobOf(other.Mount))
		}
	}
}

// recordUsers adds the containers and images that used the broken layer l to the proof against its claimant. The caller
// holds mu.
func (s *Starter) recordUsers(l *layer, users []string) {
	id := falseClaimID(l)
	c, ok := s.falseClaims[id]
	users = slices.Concat(users, c.Users)
	slices.Sort(users)
	if users = slices.Compact(users); ok && len(users) > len(c.Users) {
		s.log.Error("these containers and images used a false layer", "digest", blobOf(l.Mount), "users", users)
		c.Users = users
		s.saveFalseClaim(id, c)
	}
}

func (s *Starter) saveFalseClaim(id string, c api.FalseClaim) {
	s.falseClaims[id] = c
	err := s.deps.Store.Update(func(tx kv.Txn) error { return tx.Set(falseClaimKey+id, peers.Encode(c)) })
	if err != nil {
		s.log.Warn("cannot save the proof of a false claim", "peer", c.Peer, "err", err)
	}
}
