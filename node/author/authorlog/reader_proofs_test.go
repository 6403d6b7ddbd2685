package authorlog

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestProofByDigestNeverHidesRevocation(t *testing.T) {
	t.Parallel()
	release := ledgertest.Release("app", "1.0", 1)
	latest := release
	latest.Tag = "latest"
	movedOn := ledgertest.Release("app", "latest", 2)
	revokeDigest, revokeTag := &ledger.Revoke{Digest: release.Image.Digest}, &ledger.Revoke{Repo: "app", Tag: "1.0"}

	const passes, fails, isRefused = "passes", "fails", "is refused"
	for name, c := range map[string]struct {
		then     []ledger.Statement
		notice   string
		isFrozen bool
		want     string
	}{
		"valid":                    {want: passes},
		"revoked digest":           {then: []ledger.Statement{revokeDigest}, want: fails},
		"revoked tag":              {then: []ledger.Statement{revokeTag}, want: fails},
		"another tag is current":   {then: []ledger.Statement{&latest, revokeTag}, want: passes},
		"another tag has moved on": {then: []ledger.Statement{&latest, &movedOn, revokeTag}, want: fails},
		"known only by a notice":   {notice: "a notice revokes it", want: isRefused},
		"frozen log":               {isFrozen: true, want: passes},
		"revoked in a frozen log":  {then: []ledger.Statement{revokeDigest}, isFrozen: true, want: isRefused},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x, ctx := open(t, authortest.OpenStores(t), fixtureConfig{}), t.Context()
			alice := authortest.NewAuthor(t)
			authortest.ImportLog(t, x.Ledger, alice)
			for _, s := range append([]ledger.Statement{&release}, c.then...) {
				_, err := x.Ledger.Append(ctx, alice.ID, []ledger.Key{alice.Key}, s)
				must(t, err)
			}
			size := uint64(2 + len(c.then))
			_, err := x.Catalog.IndexLog(ctx, alice.ID, 0, size)
			must(t, err)
			x.Ledger.ApplyNotices(func(*ledger.Entry, []string) string { return c.notice })
			if c.isFrozen {
				_, err := x.Ledger.Freeze(ctx, alice.ID, ledger.Fault{Kind: ledger.FaultFork, Common: size, Evidence: []byte("a fork")})
				must(t, err)
			}
			target := string(alice.ID) + "/app@" + release.Image.Digest.String()

			got := isRefused
			if p, err := x.Reader.ProveRelease(ctx, target); !errors.Is(err, ledger.ErrRevoked) {
				must(t, err)
				checked, err := CheckSignatures([]byte(p.Proof), Checking{})
				must(t, err)
				got = passes
				if checked.Refusal() != nil {
					got = fails
				}
			}
			if got != c.want {
				t.Errorf("the proof %s, want: it %s", got, c.want)
			}

			p, err := x.Reader.ProveInclusion(ctx, target)
			must(t, err)
			p, err = ProofIn(p, FormatTlog)
			must(t, err)
			if checked, err := CheckProof([]byte(p.Proof)); err != nil || checked.Digest != release.Image.Digest.String() {
				t.Errorf("the tlog-proof is of %q, %v; want the release", checked.Digest, err)
			}
		})
	}
}
