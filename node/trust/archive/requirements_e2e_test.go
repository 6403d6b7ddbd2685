//go:build e2e

package archive

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
	"github.com/dockchains/dockchain/node/author/people"
)

// A revocation or renewal holds, wherever the older copy of the key is.
func TestCopiesOfAKey(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	past := g.At("20200101T000000")
	id := past.Key("ann@example.org", "ed25519", "cert", "1y")
	past.Run(nil, "--quick-add-key", id, "ed25519", "sign", "never")
	expired := g.Run(nil, "--export")
	g.Run(nil, "--quick-set-expire", id, "never")
	good := g.Run(nil, "--export")
	g.Run([]byte("key 1\nrevkey\ny\n0\n\ny\nsave\n"), "--command-fd", "0", "--edit-key", id)
	subkeyRevoked := g.Run(nil, "--export")
	g.Revoke(id)
	revoked := g.Run(nil, "--export")

	for name, other := range map[string][]byte{"expired": expired, "subkey": subkeyRevoked, "revoked": revoked} {
		want := openpgp.Revoked
		if name == "expired" {
			want = people.Good
		}
		for where, c := range map[string]struct{ trust, keyrings [][]byte }{
			"in trust":          {[][]byte{other}, [][]byte{good}},
			"in the keyring":    {[][]byte{good}, [][]byte{other}},
			"added first":       {[][]byte{other, good}, nil},
			"in a second file":  {nil, [][]byte{good, other}},
			"first in the file": {nil, [][]byte{slices.Concat(other, good)}},
			"last in the file":  {nil, [][]byte{slices.Concat(good, other)}},
		} {
			if got := stateOfKey(t, c.trust, c.keyrings); got != want {
				t.Errorf("%s, %s: got %s, want %s", name, where, got, want)
			}
		}
	}
}

// stateOfKey returns the state of the one key of which the files have copies.
func stateOfKey(t *testing.T, trust, keyrings [][]byte) string {
	t.Helper()
	l := Loading{Trust: &people.Trust{}}
	for _, file := range trust {
		keys, err := people.ReadKeys(file)
		if err == nil {
			l.Trust, err = l.Trust.Change(func(t *people.Trust) error { t.Add("ann", keys...); return nil })
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, file := range keyrings {
		if err := l.TrustKeyring(file); err != nil {
			t.Fatal(err)
		}
	}
	all, err := trustedSigners(l.Trust, l.Keyring)
	if err != nil || len(all) != 1 || len(all[0].keys) != 1 {
		t.Fatalf("want one key, got %+v, %v", all, err)
	}
	if f := all[0].keys[0].State(time.Now()); f != nil {
		return f.Word
	}
	return people.Good
}
