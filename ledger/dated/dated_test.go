package dated_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/dated/datedtest"
)

var (
	checkpoint = ledger.Checkpoint{Origin: "public/l/someone", Size: 3, Root: tlog.Hash{1}}
	text       = checkpoint.Text()
	mined      = time.Date(2026, 12, 22, 12, 20, 0, 0, time.UTC)
	easy       = dated.Chain{MinDifficulty: datedtest.Difficulty}
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func inBlock() dated.Stamp {
	return must(new(datedtest.Calendar).Stamp(sha256.Sum256([]byte(text)), mined))
}

func refuses(t *testing.T, c dated.Checker, s dated.Stamp, text, words string) {
	t.Helper()
	if _, _, err := c.Check(s, text); !errors.Is(err, dated.ErrNotDated) || !strings.Contains(err.Error(), words) {
		t.Errorf("%v, want %q", err, words)
	}
}

func TestBitcoin(t *testing.T) {
	t.Parallel()
	s := inBlock()
	if before, by, err := easy.Check(s, text); before.Format(time.DateTime) != "2026-12-22 15:00:00" || by != "Bitcoin's block "+dated.BlockID(s.Headers[:80]) || err != nil {
		t.Errorf("%v by %s, %v", before, by, err)
	}
	refuses(t, easy, s, text+"x", "about something else")
	refuses(t, dated.Chain{}, s, text, "too little work")
	refuses(t, dated.Chain{Has: func([]byte, uint64) (bool, error) { return false, nil }}, s, text, "not among your headers")
	refuses(t, easy, dated.Stamp{Token: s.Token, Headers: s.Headers[:400]}, text, "6 blocks")
	refuses(t, easy, dated.Stamp{Token: s.Token, Headers: slices.Concat(s.Headers[:400], s.Headers[:80])}, text, "do not follow")
	for words, token := range map[string][]byte{
		"too many operations": append(bytes.Repeat([]byte{8}, 300), s.Token...), "unknown operation": append([]byte{2}, s.Token...), "after its end": append(s.Token, 0),
		"too long": slices.Concat([]byte{0xf0, 0x80, 0x20}, make([]byte, 4096), s.Token), "cut off": s.Token[:40], "more than 16384": make([]byte, 17000),
	} {
		refuses(t, easy, dated.Stamp{Token: token, Headers: s.Headers}, text, words)
	}
	s.Token = append([]byte("\xff\x00unknown!\x02ab"), s.Token...)
	if _, _, err := easy.Check(s, text); err != nil {
		t.Errorf("an unknown attestation is not skipped: %v", err)
	}
}

func TestProofsSurviveMail(t *testing.T) {
	t.Parallel()
	line := dated.Proof{Checkpoint: checkpoint, Stamp: inBlock()}.Line()
	all, broken := dated.ParseProofs("> " + line[:60] + "\r\n> " + line[60:] + "Regards\n" + line[:99] + "\n")
	if len(all) != 1 || broken != 1 {
		t.Fatalf("%d read, and %d do not", len(all), broken)
	}
	other := checkpoint
	other.Root[1]++
	_, _, err := all[0].Check(checkpoint, easy)
	if _, _, otherErr := all[0].Check(other, easy); err != nil || otherErr == nil {
		t.Errorf("its own log: %v; another: %v", err, otherErr)
	}
}

// Decoded stamps round-trip, and forged ones never verify.
func FuzzStamps(f *testing.F) {
	s := inBlock()
	f.Add(s.Encode())
	f.Add([]byte(dated.Proof{Checkpoint: checkpoint, Growth: []tlog.Hash{{2}}, Stamp: s}.Line()))
	f.Add(dated.Entry{Size: 3, Stamp: s.Encode(), Certificates: 1}.Attest("a").Predicate)
	f.Add(dated.Stamp{Kind: dated.Authority, Token: []byte("\x30\x80\x06\x01\x2a\xa0\x80")}.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := dated.DecodeStamp(b); err == nil {
			if _, _, err := (dated.Trust{}).Check(s, text); err == nil || !bytes.Equal(s.Encode(), b) {
				t.Errorf("%x: %v", b, err)
			}
		}
		paths, _ := dated.ParsePaths(b, []byte(text))
		for _, p := range paths {
			if again, err := dated.ParsePaths(p.Token(nil), []byte(text)); len(p.Token(nil)) <= dated.MaxStamp && (err != nil || !bytes.Equal(again[0].Message, p.Message)) {
				t.Errorf("%x: %v", b, err)
			}
		}
		proofs, _ := dated.ParseProofs(string(b))
		for _, p := range proofs {
			if again, _ := dated.ParseProofs(p.Line()); len(again) != 1 || again[0].Line() != p.Line() {
				t.Errorf("%q reads otherwise", p.Line())
			}
		}
		if e, ok := dated.EntryIn(&ledger.Attest{Name: "a", Subject: dated.Subject("a"), PredicateType: dated.Predicate, Predicate: b}); ok && e.Size == 0 {
			t.Errorf("%q dates nothing", b)
		}
	})
}
