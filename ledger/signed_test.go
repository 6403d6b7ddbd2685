package ledger_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// signers are the authors of signed, by their keys.
var signers = []uint64{11, 12, 13}

// signed is an image that its author released twice, one other endorses and a third signs
// with an OpenPGP key; each log goes on after that.
func signed(t testing.TB, l *ledger.Ledger) (repository string, d digest.Digest, places map[ledger.AuthorID][]uint64) {
	t.Helper()
	alice := rotating(t, l)
	release := ledgertest.Release("app", "1", 0)
	repository, d = string(alice)+"/app", release.Image.Digest
	places = map[ledger.AuthorID][]uint64{alice: {1}}
	ledgertest.Append(t, l, alice, ledgertest.Key(1), "app", "1", 0)
	ledgertest.Append(t, l, alice, ledgertest.Key(1), "other", "1", 0)
	mustRotate(t, l, alice, set(ledgertest.Key(3), ledgertest.Key(2)), ledgertest.Key(2))
	for i, key := range signers {
		key := ledgertest.Key(key)
		author := ledgertest.Author(t, l, key)
		var st ledger.Statement = &ledger.Endorse{Author: alice, Repo: "app", Digest: d, Role: "reviewer"}
		if i == 1 {
			st = sign(t, ledger.ImageSignature{Repository: repository, Digest: d, OpenPGP: []byte("a signature")})
		}
		mustAppend(t, l, author, key, st)
		places[author] = []uint64{1}
		if i < 2 { // in the third log, it is the last entry
			ledgertest.Append(t, l, author, key, "own", "1", 0)
		}
	}
	return repository, d, places
}

func sign(t testing.TB, s ledger.ImageSignature) *ledger.Attest {
	t.Helper()
	a, err := s.Attest()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func proveSigned(t testing.TB, l *ledger.Ledger, repository string, d digest.Digest, places map[ledger.AuthorID][]uint64) *ledger.Signed {
	t.Helper()
	var logs []*ledger.SignedLog
	for author, at := range places {
		log, err := l.ProveSigned(t.Context(), author, d, at...)
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, log)
	}
	p, n := ledger.NewSigned(repository, d, logs...)
	if n != len(logs) {
		t.Fatalf("%d of %d logs fit", n, len(logs))
	}
	return p
}

// meaning is what a proof tells, in lines.
func meaning(p *ledger.Signed) (string, error) {
	all, err := p.Verify()
	if err != nil {
		return "", err
	}
	var b strings.Builder
	for _, s := range all {
		fmt.Fprintf(&b, "%s %s: %s %d %s openpgp %q revoked %q latest %v as of %d %s\n", s.Image.Repository, s.Image.Digest,
			s.Entry.Author, s.Entry.Index, s.Entry.Type, s.Image.OpenPGP, s.Revoked, s.Latest, s.Checkpoint.Size, s.Checkpoint.Root)
	}
	return b.String(), nil
}

func TestSigned(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "public")
	repository, d, places := signed(t, l)
	p := proveSigned(t, l, repository, d, places)
	back, err := ledger.DecodeSigned(p.Encode())
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(p.Encode()), string(back.Encode())); diff != "" || !json.Valid(p.Encode()) {
		t.Errorf("re-encodes otherwise: %s", diff)
	}
	all, err := back.Verify()
	if err != nil || len(all) != 4 || all[0].Entry.Release == nil || !all[0].Latest {
		t.Fatalf("%+v, %v", all, err)
	}
	openpgp := 0
	for _, s := range all {
		if s.Revoked != "" || s.Checkpoint.Size != size(t, l, s.Entry.Author) || len(s.Note) == 0 {
			t.Errorf("%+v", s)
		}
		openpgp += len(s.Image.OpenPGP)
	}
	if openpgp != len("a signature") {
		t.Errorf("%d bytes of OpenPGP", openpgp)
	}
}

// Each kind of revocation is reported, and unaffected signatures stay valid.
func TestSignedRevoked(t *testing.T) {
	t.Parallel()
	image := ledgertest.Release("app", "1", 0).Image.Digest
	for name, tc := range map[string]struct {
		s    ledger.Statement
		says string
		last bool // it is the latest still
	}{
		"the image":         {&ledger.Revoke{Digest: image, Reason: "it has a hole"}, "revokes the image", false},
		"up to later":       {&ledger.Revoke{Digest: image, LastValid: 1}, "", true},
		"the tag":           {&ledger.Revoke{Repo: "app", Tag: "1"}, "revokes app:1", false},
		"the key":           {&ledger.Revoke{Key: ledgertest.Key(1).Public().Fingerprint()}, "0 are left", false},
		"another key":       {&ledger.Revoke{Key: ledgertest.Key(7).Public().Fingerprint()}, "", true},
		"nothing, it moved": {&ledger.Transfer{Repo: "app", To: ledger.AuthorIDOf(nil)}, "", false},
	} {
		l := ledger.New(ledger.NewMem(), "public")
		repository, d, places := signed(t, l)
		alice := ledger.AuthorID(strings.TrimSuffix(repository, "/app"))
		mustAppend(t, l, alice, ledgertest.Key(2), tc.s)
		all, err := proveSigned(t, l, repository, d, places).Verify()
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := all[0].Revoked; (got == "") != (tc.says == "") || !strings.Contains(got, tc.says) || all[0].Latest != tc.last {
			t.Errorf("%s: %q, latest %v", name, got, all[0].Latest)
		}
		for _, s := range all[1:] {
			if s.Revoked != "" {
				t.Errorf("%s: entry %d of %s too: %s", name, s.Entry.Index, s.Entry.Author, s.Revoked)
			}
		}
	}
}

// A recover voids a thief's signatures, and a proof that omits the recover is rejected.
func TestSignedVoid(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "public")
	author := rotating(t, l)
	release := ledgertest.Release("app", "1", 0)
	ledgertest.Append(t, l, author, ledgertest.Key(1), "app", "1", 0)
	if _, err := l.Recover(t.Context(), author, []ledger.Key{ledgertest.Key(2)}, set(ledgertest.Key(3), ledgertest.Key(2)), 1); err != nil {
		t.Fatal(err)
	}
	ledgertest.Append(t, l, author, ledgertest.Key(2), "other", "1", 0)
	p := proveSigned(t, l, string(author)+"/app", release.Image.Digest, map[ledger.AuthorID][]uint64{author: {1}})
	all, err := p.Verify()
	if err != nil || len(all) != 1 || !strings.Contains(all[0].Revoked, "compromised keys") || all[0].Latest {
		t.Errorf("%+v, %v", all, err)
	}
	p.Logs[0].Last.KeyEvents = nil
	if got, err := p.Verify(); err == nil {
		t.Errorf("without the recovery: %+v", got)
	}
}

// TestSignedElsewhere: a signature counts for its own repository, digest and author.
func TestSignedElsewhere(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "public")
	repository, d, places := signed(t, l)
	other := digest.FromString("another image")
	for name, change := range map[string]func(p *ledger.Signed){
		"another repository": func(p *ledger.Signed) { p.Repository += "2" },
		"another registry":   func(p *ledger.Signed) { p.Repository = "quay.io/org/app" },
		"another digest":     func(p *ledger.Signed) { p.Digest = other },
		"another author": func(p *ledger.Signed) {
			p.Logs[0].Entries, p.Logs[1].Entries = p.Logs[1].Entries, p.Logs[0].Entries
		},
		"another log":       func(p *ledger.Signed) { p.Logs[0].Last, p.Logs[1].Last = p.Logs[1].Last, p.Logs[0].Last },
		"twice":             func(p *ledger.Signed) { p.Logs = append(p.Logs, p.Logs[len(p.Logs)-1]) },
		"an entry twice":    func(p *ledger.Signed) { p.Logs[0].Entries = append(p.Logs[0].Entries, p.Logs[0].Entries...) },
		"in another order":  func(p *ledger.Signed) { slices.Reverse(p.Logs) },
		"nobody":            func(p *ledger.Signed) { p.Logs = nil },
		"no last entry":     func(p *ledger.Signed) { p.Logs[0].Last = nil },
		"no state of keys":  func(p *ledger.Signed) { p.Logs[0].Keys = ledger.StateProof{} },
		"no state of image": func(p *ledger.Signed) { p.Logs[0].Digest = ledger.StateProof{} },
		"fewer signers":     func(p *ledger.Signed) { p.Logs[0].Entries[0].Signers = nil },
		"state of a tag": func(p *ledger.Signed) {
			for i := range p.Logs { // of the release it changes nothing
				p.Logs[i].Entries[0].Tag = p.Logs[i].Keys
			}
		},
	} {
		p := proveSigned(t, l, repository, d, places)
		change(p)
		if got, err := meaning(p); err == nil {
			t.Errorf("%s: accepted as\n%s", name, got)
		}
	}
	// The same key, and another image: what it signed there is of no use here.
	p := proveSigned(t, l, repository, d, places)
	key, author := ledgertest.Key(signers[0]), ledgertest.Author(t, l, ledgertest.Key(signers[0]))
	e := mustAppend(t, l, author, key, sign(t, ledger.ImageSignature{Repository: repository, Digest: other}))
	moved, err := l.ProveSigned(t.Context(), author, d, e.Index)
	if err != nil {
		t.Fatal(err)
	}
	p, _ = ledger.NewSigned(p.Repository, p.Digest, moved)
	if got, err := meaning(p); !errors.Is(err, ledger.ErrBadProof) {
		t.Errorf("the signature on another image: %s, %v", got, err)
	}
}

// A flipped bit either invalidates a proof or leaves its meaning unchanged. For the long proof, one bit per byte is
// tried.
func TestSignedFlipped(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "public")
	repository, d, places := signed(t, l)
	alice, short := ledger.AuthorID(strings.TrimSuffix(repository, "/app")), ledgertest.Author(t, l, ledgertest.Key(signers[2]))
	for name, tc := range map[string]struct {
		places map[ledger.AuthorID][]uint64
		step   int // of the bits
	}{
		"short": {map[ledger.AuthorID][]uint64{short: places[short]}, 1},
		"long":  {map[ledger.AuthorID][]uint64{alice: places[alice]}, 9},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := proveSigned(t, l, repository, d, tc.places)
			want, err := meaning(p)
			if err != nil {
				t.Fatal(err)
			}
			good := p.Encode()
			for bit := 0; bit < 8*len(good); bit += tc.step {
				bad := slices.Clone(good)
				bad[bit/8] ^= 1 << (bit % 8)
				p, err := ledger.DecodeSigned(bad)
				if err != nil {
					continue
				}
				if got, err := meaning(p); err == nil && got != want {
					t.Fatalf("bit %d: %.60q means\n%s", bit, bad[max(0, bit/8-30):], got)
				}
			}
		})
	}
}

func FuzzDecodeSigned(f *testing.F) {
	l := ledger.New(ledger.NewMem(), "public")
	repository, d, places := signed(f, l)
	f.Add(proveSigned(f, l, repository, d, places).Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := ledger.DecodeSigned(b)
		if err != nil {
			return
		}
		if string(p.Encode()) != string(b) {
			t.Errorf("re-encodes as %s", p.Encode())
		}
		_, _ = p.Verify()
	})
}
