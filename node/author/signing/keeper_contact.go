package signing

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// keeperPeerKey is the database key of the configured keeper's address with its peer ID, which the setting may lack.
const keeperPeerKey = "own-keeper"

// A KeeperContact describes the keeper that this node has used last, or else the configured one.
type KeeperContact struct {
	Address  string    // without a peer ID; "" if there is no keeper
	Peer     peer.ID   // "" until it is known
	Answered time.Time // when the last session began; zero if there was none since the start
	Failed   time.Time // when it could not be reached after that
}

// Keeper returns what this node knows about its author's keeper. It uses no network.
func (signer *Signer) Keeper() KeeperContact { return *signer.keeperContact.Load() }

// KeeperPeer returns the peer ID of the keeper whose copies this node tracks, or "". A job ends too soon for that.
func (signer *Signer) KeeperPeer() peer.ID {
	if signer.deps.Keeper.IsJob {
		return ""
	}
	return signer.Keeper().Peer
}

func contactAt(address string) KeeperContact {
	i := strings.LastIndex(address, "/p2p/")
	if i < 0 {
		return KeeperContact{Address: address}
	}
	id, _ := peer.Decode(address[i+len("/p2p/"):]) // signing reports an invalid one
	return KeeperContact{Address: address[:i], Peer: id}
}

// configuredKeeper returns the keeper of the setting, with the peer ID that it had at the last session.
func (signer *Signer) configuredKeeper() KeeperContact {
	address, err := keeper.NormalizeSetting(signer.deps.Keeper.Address)
	if signer.deps.Keeper.Address == "" || err != nil || address == keeper.NoKeeper {
		return KeeperContact{}
	}
	c := contactAt(address)
	_ = signer.deps.Store.Storage().View(func(tx kv.Txn) error { // otherwise the next session finds the peer ID
		b, err := tx.Get(keeperPeerKey)
		if saved := contactAt(string(b)); c.Peer == "" && saved.Address == c.Address {
			c = saved
		}
		return err
	})
	return c
}

// dialKeeper is [keeper.Open], and remembers the outcome.
func (signer *Signer) dialKeeper(ctx context.Context, address string, own keeper.Signer) (*keeper.Session, error) {
	s, err := keeper.Open(ctx, signer.deps.KeeperNet, address, own)
	if err == nil {
		signer.recordKeeper(s.Address)
		return s, nil
	}
	isAway := errors.Is(err, api.ErrKeeperAbsent) || errors.Is(err, api.ErrKeeperChanged)
	if c := signer.Keeper(); isAway && c.Address == contactAt(address).Address {
		c.Failed = time.Now()
		signer.keeperContact.Store(&c)
	}
	return s, err
}

func (signer *Signer) recordKeeper(address string) {
	c := contactAt(address)
	c.Answered = time.Now()
	signer.keeperContact.Store(&c)
	if known := signer.configuredKeeper(); known.Address != c.Address || known.Peer == c.Peer {
		return
	}
	err := signer.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(keeperPeerKey, []byte(address)) })
	if err != nil {
		signer.log.Warn("cannot save the keeper's peer id", "err", err)
	}
}
