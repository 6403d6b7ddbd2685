package ledger_test

import (
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestRevocationsComeFromTheState(t *testing.T) {
	t.Parallel()
	a, b := digest.FromString("a"), digest.FromString("b")
	for name, tt := range map[string]struct {
		revocations []ledger.Revoke
		want        []uint64
		ok          bool
	}{
		"none":                {nil, nil, true},
		"two digests":         {[]ledger.Revoke{{Digest: b}, {Digest: a}}, []uint64{2, 3}, true},
		"a later covers more": {[]ledger.Revoke{{Digest: a, LastValid: 1}, {Digest: a}}, []uint64{3}, true},
		"a later covers less": {[]ledger.Revoke{{Digest: a}, {Digest: a, LastValid: 1}}, nil, false},
		"a tag":               {[]ledger.Revoke{{Digest: a}, {Repo: "app", Tag: "1"}}, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			l, key := ledger.New(ledger.NewMem(), "test"), ledgertest.Key(1)
			author := ledgertest.Author(t, l, key)
			ledgertest.Append(t, l, author, key, "app", "1", 1)
			for _, r := range tt.revocations {
				if _, err := l.Append(t.Context(), author, []ledger.Key{key}, &r); err != nil {
					t.Fatal(err)
				}
			}
			got, ok, err := l.Revocations(author)
			if err != nil || ok != tt.ok || !slices.Equal(got, tt.want) {
				t.Errorf("got %v, %t, %v; want %v, %t", got, ok, err, tt.want, tt.ok)
			}
		})
	}
}
