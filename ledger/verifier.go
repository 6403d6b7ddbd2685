package ledger

import (
	"context"

	fast "github.com/dockchains/dockchain/ledger/ed25519"
)

// verifier reports whether sig is key's signature of msg.
type verifier func(key PublicKey, msg, sig []byte) bool

// verifyEntries verifies the signatures of all entries. keys[i] holds the author's keys before entries[i].
func verifyEntries(ctx context.Context, entries []*Entry, keys []KeyState) error {
	by := prepareKeys(entries, keys)
	return parallel(ctx, len(entries), func(i int) error { return entries[i].verifySignatures(keys[i], by) })
}

// prepareKeys returns a verifier that uses precomputed tables for the keys that signed more than one of entries.
func prepareKeys(entries []*Entry, keys []KeyState) verifier {
	signed := map[string]int{} // number of signatures per key fingerprint
	for _, e := range entries {
		for _, s := range e.envelope.signatures {
			signed[s.keyID]++
		}
	}
	ready := map[PublicKey]fast.Key{}
	for i, e := range entries {
		for _, s := range e.envelope.signatures {
			if signed[s.keyID] < 2 {
				continue
			}
			if key, ok := keys[i].byFingerprint(s.keyID); ok {
				ready[key] = fast.Prepare(key[:])
				signed[s.keyID] = 0 // prepare each key only once
			}
		}
	}
	return func(key PublicKey, msg, sig []byte) bool {
		if k, ok := ready[key]; ok {
			return k.Verify(msg, sig)
		}
		return key.verify(msg, sig)
	}
}
