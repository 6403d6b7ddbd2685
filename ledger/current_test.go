package ledger_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestCurrent(t *testing.T) {
	t.Parallel()
	release, again := ledgertest.Release("app", "1", 0), ledgertest.Release("app", "1", 1)
	release.Created = release.Created.Truncate(24 * time.Hour)
	share, err := (&ledger.Share{Registry: "quay.io", Release: release}).Attest()
	if err != nil {
		t.Fatal(err)
	}
	next := set(ledgertest.Key(3), ledgertest.Key(2))
	for name, tt := range map[string]struct {
		entry, then ledger.Statement
		key         uint64 // signs then
		want        error
	}{
		"last entry":     {entry: &release},
		"share":          {share, &again, 1, nil},
		"rotated":        {&release, &ledger.Rotate{KeySet: next}, 2, nil},
		"transferred":    {&release, &ledger.Transfer{Repo: "app", To: ledger.AuthorIDOf(nil)}, 1, nil},
		"released again": {&release, &again, 1, ledger.ErrRevoked},
		"tag revoked":    {&release, &ledger.Revoke{Repo: "app", Tag: "1"}, 1, ledger.ErrRevoked},
		"digest revoked": {&release, &ledger.Revoke{Digest: release.Image.Digest}, 1, ledger.ErrRevoked},
		"share revoked":  {share, &ledger.Revoke{Digest: release.Image.Digest}, 1, ledger.ErrRevoked},
		"share voided":   {share, &ledger.Recover{KeySet: next, VoidFrom: 1}, 2, ledger.ErrRevoked},
		"no image":       {entry: &ledger.Revoke{Repo: "app", Tag: "1"}, want: ledger.ErrBadProof},
	} {
		t.Run(name, func(t *testing.T) {
			l := ledger.New(ledger.NewMem(), "public")
			author := rotating(t, l)
			mustAppend(t, l, author, ledgertest.Key(1), tt.entry)
			if tt.then != nil {
				mustAppend(t, l, author, ledgertest.Key(tt.key), tt.then)
			}
			p, _, err := l.ProveCurrent(t.Context(), author, 1)
			if !errors.Is(err, tt.want) {
				t.Fatalf("ProveCurrent: %v, want %v", err, tt.want)
			}
			if err != nil {
				return
			}
			if p, err = ledger.DecodeCurrent(p.Encode()); err != nil {
				t.Fatal(err)
			}
			_, proved, _, err := p.Verify()
			if err != nil || proved.Index != 1 {
				t.Fatalf("Verify: %+v, %v", proved, err)
			}
			stranger := ledger.New(ledger.NewMem(), "public")
			if v := stranger.Verdict(t.Context(), ledger.Claim{Proved: proved}); !v.Accepted {
				t.Errorf("a node without the log rejects it: %+v", v)
			}
		})
	}
}

// Whatever decodes is canonical, and whatever verifies proves the signed entry.
func FuzzDecodeCurrent(f *testing.F) {
	l, key := ledger.New(ledger.NewMem(), "public"), ledgertest.Key(1)
	author := ledgertest.Author(f, l, key)
	ledgertest.Append(f, l, author, key, "app", "1", 0)
	mustAppend(f, l, author, key, &ledger.Revoke{Repo: "other", Tag: "1"})
	p, want, err := l.ProveCurrent(f.Context(), author, 1)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(p.Encode())
	for i := 0; i < len(p.Encode()); i += 41 {
		b := p.Encode()
		b[i] ^= 1
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := ledger.DecodeCurrent(b)
		if err != nil {
			return
		}
		if !bytes.Equal(p.Encode(), b) {
			t.Errorf("encodes as %s", p.Encode())
		}
		if e, _, _, err := p.Verify(); err == nil && !bytes.Equal(e.Leaf, want.Leaf) {
			t.Errorf("proves another entry: %s", e.Leaf)
		}
	})
}
