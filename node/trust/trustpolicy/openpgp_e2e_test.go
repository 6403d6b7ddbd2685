//go:build e2e

package trustpolicy

import (
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// gpg is alice, who has an OpenPGP key.
type gpg struct{ gpgtest.GPG }

func newGPG(t testing.TB) gpg {
	t.Helper()
	g := gpg{gpgtest.For(t)}
	g.Key("alice", "ed25519", "sign", "never")
	return g
}

func (g gpg) public() string { return string(g.Run(nil, "--armor", "--export", "alice")) }

func (g gpg) signs(s ledger.ImageSignature) ledger.ImageSignature {
	s.OpenPGP = g.Sign(s.Text(), "alice")
	return s
}

// Each signer counts once, for one repository and one digest, until the signature is revoked.
func TestWhoSigned(t *testing.T) {
	t.Parallel()
	w, pgp := newWorld(t), newGPG(t)
	alice, bob, stranger := authortest.NewAuthor(t), authortest.NewAuthor(t), authortest.NewAuthor(t)
	w.trusts("alice", string(alice.ID), pgp.public())
	w.trusts("bob", string(bob.ID))
	w.requires(2, "quay.io/org/*")
	w.wants("nobody signed", false, "nobody could be asked what alice signed")

	otherRepo, otherDigest := anImage, anImage
	otherRepo.Repository, otherDigest.Digest = "quay.io/org/other", digest.FromString("other")
	w.says(stranger, attest(t, anImage), attest(t, pgp.signs(anImage)), attest(t, otherRepo))
	w.wants("alice by OpenPGP, in a stranger's log", false, "Signed by alice, but the rule requires 2 signatures")
	w.says(alice, attest(t, anImage))
	w.wants("alice in both ways", false, "Signed by alice, but the rule requires 2 signatures: nobody could be asked what bob signed")
	w.says(bob, attest(t, otherRepo), attest(t, otherDigest), &ledger.Endorse{Author: alice.ID, Repo: "org/app", Digest: anImage.Digest})
	w.wants("bob signed others", false, "bob did not")

	dave := authortest.NewAuthor(t)
	w.trusts("dave", string(dave.ID))
	w.says(dave, attest(t, anImage))
	w.wants("dave, too", true, "Signed by alice and dave")
}

// A revoked OpenPGP signature does not count, even if someone else's log still has it.
func TestRevokedOpenPGPSignature(t *testing.T) {
	t.Parallel()
	w, pgp := newWorld(t), newGPG(t)
	alice, stranger := authortest.NewAuthor(t), authortest.NewAuthor(t)
	w.trusts("alice", string(alice.ID), pgp.public())
	w.requires(1, "quay.io/org/app")
	signed := attest(t, pgp.signs(anImage))
	w.says(stranger, signed)
	w.wants("in a stranger's log", true, "Signed by alice")
	w.says(alice, signed, &ledger.Revoke{Digest: anImage.Digest})
	w.wants("taken back by alice", false, "alice: revoked, entry 2 revokes it")
}

// strangers write n signatures on the image, that say to be by a key and are not.
func (w world) strangers(pgp gpg, n int) {
	w.t.Helper()
	forged := pgp.signs(anImage)
	forged.OpenPGP[len(forged.OpenPGP)-1] ^= 1
	const each = 100
	for range n / each {
		all := make([]ledger.Statement, each)
		for i := range all {
			forged.Comment = fmt.Sprint(i)
			all[i] = attest(w.t, forged)
		}
		w.says(authortest.NewAuthor(w.t), all...)
	}
}

// Alice's real signature is found among any number of forged ones.
func TestForgedSignaturesHideNone(t *testing.T) {
	t.Parallel()
	w, pgp := newWorld(t), newGPG(t)
	w.trusts("alice", pgp.public())
	w.requires(1, "quay.io/org/app")
	w.strangers(pgp, 1000)
	w.wants("forged", false, "alice did not")
	w.says(authortest.NewAuthor(t), attest(t, pgp.signs(anImage)))
	w.strangers(pgp, 1000)
	w.wants("among forged ones", true, "Signed by alice")
}

func BenchmarkForgedSignatures(b *testing.B) {
	w, pgp := newWorld(b), newGPG(b)
	w.trusts("alice", pgp.public())
	w.requires(1, "quay.io/org/app")
	w.strangers(pgp, 10_000)
	for name, forget := range map[string]bool{"first": true, "again": false} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w.decisions.invalidate()
				if forget {
					w.forged.Clear()
				}
				w.wants("forged", false, "alice did not")
			}
		})
	}
}
