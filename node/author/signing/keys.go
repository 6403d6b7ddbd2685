package signing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Keys in a log's state (see package ledger) that record retirement and revoked keys.
const (
	stateRetired    = "retired"
	stateRevokedKey = "revoked/key/" // prefix; the revoked key's fingerprint follows
)

// Author returns the keys, quota and vouches of the named author.
func (signer *Signer) Author(ctx context.Context, name string) (api.AuthorStatus, error) {
	signer.deps.Syncer.RequireAuthor(ctx, name)
	author, head, err := signer.deps.Reader.LogOf(name)
	if err != nil {
		return api.AuthorStatus{}, err
	}
	s, err := signer.describeKeys(author)
	if err != nil {
		return api.AuthorStatus{}, err
	}
	s.Size, s.Names = head.Size, signer.deps.Catalog.Claims().NamesOf(author)
	if err := signer.describeQuota(ctx, author, &s); err != nil {
		return api.AuthorStatus{}, err
	}
	if author == signer.deps.Me.ID && !s.Retired {
		left, err := signer.keyChangesLeft(len(s.Keys))
		if err != nil {
			return api.AuthorStatus{}, err
		}
		s.KeyWarning = keyWarning(left)
	}
	if err := signer.addRevocationsAndVouches(ctx, author, &s); err != nil {
		return api.AuthorStatus{}, err
	}
	return s, nil
}

// OwnState returns the part of [Signer.Author] that says whether this node can go on signing. It is cheap enough to
// poll.
func (signer *Signer) OwnState(ctx context.Context) (api.AuthorStatus, error) {
	s, err := signer.describeKeys(signer.deps.Me.ID)
	s.QuotaWarning = signer.QuotaWarning(ctx)
	return s, err
}

// describeKeys returns an author's keys, and whether they can sign.
func (signer *Signer) describeKeys(author ledger.AuthorID) (api.AuthorStatus, error) {
	keys, err := signer.deps.Ledger.Keys(author)
	if err != nil {
		return api.AuthorStatus{}, err
	}
	s := api.AuthorStatus{
		Author: string(author), Keys: []string{}, VerifierKeys: []string{}, Threshold: keys.Threshold,
		Next: append([]string{}, keys.Next...), NextThreshold: keys.NextThreshold,
	}
	for _, k := range keys.Keys {
		s.Keys = append(s.Keys, k.Fingerprint())
		vkey := note.Key{Name: ledger.Origin(signer.deps.Ledger.Network(), author), Alg: note.Ed25519, Public: k}
		s.VerifierKeys = append(s.VerifierKeys, vkey.String())
	}
	if s.Retired, err = signer.IsRetired(author); err != nil {
		return api.AuthorStatus{}, err
	}
	if s.Frozen, err = signer.deps.Reader.FrozenReason(author); err != nil {
		return api.AuthorStatus{}, err
	}
	s.Thaws = s.Frozen != "" && s.Frozen != ledger.FaultKeys
	if author == signer.deps.Me.ID {
		s.CanSign = keys.Has(signer.identity.Load().key) && !s.Retired && s.Frozen == "" && !signer.deps.Me.Restored.Unsure()
	}
	return s, nil
}

// addRevocationsAndVouches fills in s.RevokedKeys, s.Vouchers and s.VouchesFor.
func (signer *Signer) addRevocationsAndVouches(ctx context.Context, author ledger.AuthorID, s *api.AuthorStatus) (err error) {
	items, err := signer.deps.Ledger.States(author)
	if err != nil {
		return err
	}
	for _, it := range items {
		key, ok := strings.CutPrefix(it.Key, stateRevokedKey)
		if !ok {
			continue
		}
		var v struct{ Index, LastValid uint64 }
		if err := json.Unmarshal(it.Value, &v); err != nil {
			return fmt.Errorf("reading the state of the log: %w", err)
		}
		s.RevokedKeys = append(s.RevokedKeys, api.RevokedKey{Key: key, Entry: v.Index, LastValid: v.LastValid})
	}
	if s.Vouchers, err = signer.deps.Catalog.VouchersFor(author); err != nil {
		return err
	}
	s.VouchesFor, err = signer.vouchesBy(ctx, author)
	return err
}

// IsRetired reports whether author has ended their log for good.
func (signer *Signer) IsRetired(author ledger.AuthorID) (bool, error) {
	_, err := signer.deps.Store.Ledgers().State(author, stateRetired)
	if errors.Is(err, ledger.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// indexOwn indexes consecutive new entries of this node's log.
func (signer *Signer) indexOwn(ctx context.Context, all ...*ledger.Proved) error {
	from, to := all[0].Index, all[len(all)-1].Index+1
	_, err := signer.deps.Catalog.IndexLog(context.WithoutCancel(ctx), signer.deps.Me.ID, from, to)
	return err
}

// Gossip announces p, a new entry of this node's log other than a release, to peers. It is best effort: peers that
// miss the entry get it through log reconciliation.
func (signer *Signer) Gossip(ctx context.Context, p *ledger.Proved) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), peers.AnnounceWait)
	defer cancel()
	if err := signer.deps.Net.Publish(ctx, p.Encode()); err != nil {
		signer.log.Debug("not announced", "what", "entry", "index", p.Index, "err", err)
	}
	signer.deps.Syncer.OfferIfUrgent(ctx, p) // before the command ends, because the author may then leave
}

// WrapBadEntry wraps a ledger.ErrBadEntry in ErrBadRequest. Other errors are returned unchanged.
func WrapBadEntry(err error) error {
	if errors.Is(err, ledger.ErrBadEntry) {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return err
}

// describeQuota fills in the quota, usage, proof of work and vouch count of s.
func (signer *Signer) describeQuota(ctx context.Context, author ledger.AuthorID, s *api.AuthorStatus) error {
	begin, err := signer.deps.Ledger.Leaves(author, 0, 1)
	if err != nil {
		return err
	}
	e, err := ledger.DecodeEntry(author, 0, begin[0])
	if err != nil {
		return err
	}
	s.Work = e.Inception.Work.Bits
	if s.Vouches, err = signer.deps.Quotas.VouchesFor(author); err != nil {
		return err
	}
	trusted, err := signer.deps.Catalog.Trusts(author)
	if err != nil {
		return err
	}
	if !trusted {
		a := quota.Author{WorkBits: s.Work, Vouches: s.Vouches, InUse: signer.deps.Quotas.IsInUse(author)}
		s.Room = signer.deps.Quotas.State.Allowance(a).Bytes
	}
	if author != signer.deps.Me.ID {
		held, err := signer.deps.Quotas.UsageOf(ctx, author)
		s.Used = held.Bytes
		return err
	}
	s.QuotaWarning = signer.QuotaWarning(ctx)
	return nil
}

// QuotaWarning returns a warning if this node's log is close to the quota that other nodes give it, or "".
func (signer *Signer) QuotaWarning(ctx context.Context) string {
	return signer.deps.Quotas.OwnLogWarning(ctx)
}

// QuotaWarningAt is [Signer.QuotaWarning] for a log of at least this size, which need not be stored.
func (signer *Signer) QuotaWarningAt(ctx context.Context, size quota.Room) string {
	return signer.deps.Quotas.OwnLogWarningAt(ctx, size)
}
