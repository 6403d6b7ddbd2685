package trustpolicy

import (
	"context"
	"errors"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// A signatureLookup selects how cosign signatures are found: Signatures.CosignSignatures may use the network, and
// Signatures.CachedSignatures does not.
type signatureLookup func(
	Signatures, context.Context, access.Requester, string, digest.Digest,
) ([]cosign.Signature, error)

// NeedsCosign reports whether a rule for the image target accepts a cosign key, or might because the policy cannot be
// read.
func (ap *Approver) NeedsCosign(target string) bool {
	u, own, err := ap.repositories(target)
	if err != nil || own {
		return false
	}
	trust, _, _ := ap.file.read()
	return trust == nil || slices.ContainsFunc(matchingRules(trust, u), func(r people.Rule) bool {
		return len(cosignKeys(trust.PeopleOf(r))) > 0
	})
}

func cosignKeys(signers []people.Person) (keys []people.Key) {
	for _, p := range signers {
		keys = append(keys, p.Keys...)
	}
	return slices.DeleteFunc(keys, func(k people.Key) bool { return k.Cosign == nil })
}

// cosignSignatures returns the cosign signatures by signers on the image u. If a lookup fails, it returns the error
// together with the signatures that it did find.
func (ap *Approver) cosignSignatures(
	ctx context.Context, signers []people.Person, u Use, lookup signatureLookup,
) (all []people.Said, err error) {
	keys := cosignKeys(signers)
	if len(keys) == 0 {
		return nil, nil
	}
	source := ap.deps.ReleasedSignatures
	if u.Outside != "" {
		source = ap.deps.Signatures
	}
	for _, repository := range u.Repositories {
		for _, d := range u.digests() {
			found, lookupErr := lookup(source, ctx, u.requester(), repository, d)
			if lookupErr != nil {
				err = lookupErr
			}
			for _, s := range found {
				all = append(all, checkCosign(s, keys, u, d)...)
			}
		}
	}
	return all, err
}

// checkCosign verifies the cosign signature s on image d, and returns a result for each of keys that made s.
func checkCosign(s cosign.Signature, keys []people.Key, u Use, d digest.Digest) (all []people.Said) {
	for _, k := range keys {
		var err error
		if u.Outside != "" {
			err = s.Check(k.Cosign, u.Repositories[0], d)
		} else { // an author's repository has another address on every node
			err = s.CheckDigest(k.Cosign, d)
		}
		switch {
		case err == nil:
			all = append(all, people.Said{Key: k.ID()})
		case !errors.Is(err, cosign.ErrNotByKey):
			all = append(all, people.Said{Key: k.ID(), Fault: &people.Fault{Word: openpgp.Unfit, Why: err.Error()}})
		}
	}
	return all
}
