package notices

import (
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A history is one version of an author's log. Equal steps give equal entries.
type history struct {
	t      testing.TB
	ledger *ledger.Ledger
	author ledger.AuthorID
	key    uint64
	proofs []*ledger.Proved // of each entry after the first, as it was gossiped
}

func keySet(n uint64) ledger.KeySet {
	return ledger.KeySet{
		Keys: []ledger.PublicKey{ledgertest.Key(n).Public()}, Threshold: 1,
		Next: []string{ledgertest.Key(n + 1).Public().Fingerprint()}, NextThreshold: 1,
	}
}

// write returns the log with the given steps, of the author whose first key has the given number.
func write(t testing.TB, key uint64, steps string) *history {
	t.Helper()
	h, k := &history{t: t, ledger: ledger.New(ledger.NewMem(), "test"), key: key}, keySet(key)
	in := ledger.Inception{Network: "test", Keys: k.Keys, Threshold: 1, Next: k.Next, NextThreshold: 1}
	var err error
	if h.author, err = h.ledger.Incept(t.Context(), in, ledgertest.Key(key)); err != nil {
		t.Fatal(err)
	}
	for step := range strings.FieldsSeq(steps) {
		st := h.statement(step)
		p, err := h.ledger.Append(t.Context(), h.author, []ledger.Key{ledgertest.Key(h.key)}, st)
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
		h.proofs = append(h.proofs, p)
	}
	return h
}

func (h *history) statement(step string) ledger.Statement {
	verb, number, _ := strings.Cut(step, ":")
	n, _ := strconv.Atoi(number)
	release := ledgertest.Release("app", "latest", n)
	switch verb {
	case "revoke":
		return &ledger.Revoke{Digest: release.Image.Digest, Reason: "back door"}
	case "untag":
		return &ledger.Revoke{Repo: "app", Tag: "latest", LastValid: uint64(n)}
	case "unkey":
		return &ledger.Revoke{Key: ledgertest.Key(h.key - 1).Public().Fingerprint(), LastValid: uint64(n)}
	case "endorse":
		return &ledger.Endorse{Author: h.author, Repo: "app", Digest: release.Image.Digest}
	case "rotate":
		h.key++
		return &ledger.Rotate{KeySet: keySet(h.key)}
	case "recover":
		h.key++
		return &ledger.Recover{KeySet: keySet(h.key), VoidFrom: uint64(n)}
	}
	return &release
}

// open returns a store beside the log h.
func (h *history) open(records kv.Bucket) *Store {
	isHeld := func(_ ledger.AuthorID, r *ledger.Revoke) bool { return r.Tag == "" }
	s, err := OpenStore(StoreDeps{Records: records, Ledger: h.ledger, Concerns: isHeld}, slog.New(slog.DiscardHandler))
	if err != nil {
		h.t.Fatal(err)
	}
	return s
}

// sendTo gives s the entries of h, newest first, so that the others are replays.
func (h *history) sendTo(s *Store) {
	for _, p := range slices.Backward(h.proofs) {
		all, err := verify(p.Encode())
		if err != nil {
			h.t.Fatal(err)
		}
		s.add(h.author, all)
	}
}

// judge returns why h's ledger refuses the entry p, or "".
func (h *history) judge(p *ledger.Proved) (why string) {
	e, _, err := p.Verify()
	if err == nil && e.Release != nil {
		var s ledger.Standing
		s, err = h.ledger.Standing(e)
		why = s.Revoked
	} else if err == nil {
		why, err = h.ledger.Stands(e)
	}
	if err != nil {
		h.t.Fatal(err)
	}
	return why
}

// The beginning of a log and the notices say what the whole log says, also after a restart.
func TestNoticesAgreeWithLog(t *testing.T) {
	t.Parallel()
	for _, steps := range []string{
		"release:1 release:2 revoke:1 release:3",
		"release:1 release:2 untag:1 release:3",
		"endorse:1 endorse:2 revoke:2",
		"release:1 release:2 rotate unkey:1 release:3",
		"release:1 revoke:1 rotate release:2",
		"release:1 release:2 revoke:1 recover:2 release:3",
	} {
		whole := write(t, 1, steps)
		part, records := write(t, 1, strings.Fields(steps)[0]), &kv.Mem{}
		whole.sendTo(part.open(records))
		for range 2 {
			for i, step := range strings.Fields(steps) {
				if !strings.HasPrefix(step, "release") && !strings.HasPrefix(step, "endorse") {
					continue
				}
				if got, want := part.judge(whole.proofs[i]), whole.judge(whole.proofs[i]); got != want {
					t.Errorf("%s in %q: got %q, want %q", step, steps, got, want)
				}
			}
			part.open(records)
		}
	}
}

func TestThreatReplayedNotice(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, local, thief, author string
		isRevoked                  bool // the thief's first or only release
	}{
		{"before a recovery", "release:1", "release:1 revoke:1", "release:1", true},
		{"a shorter log with new keys", "release:1", "release:1 release:2 revoke:1", "release:1 rotate", false},
		{"old keys against the log", "release:1 release:2 rotate", "release:1 revoke:1", "", false},
		{"old keys against a newcomer", "", "release:1 revoke:1", "release:1 release:2 rotate", false},
		{"an abandoned release", "release:9", "release:9", "rotate", true},
	} {
		local, thief := write(t, 1, c.local), write(t, 1, c.thief)
		if c.local == "" {
			local.ledger = ledger.New(ledger.NewMem(), "test")
		}
		s := local.open(&kv.Mem{})
		write(t, 1, c.author).sendTo(s)
		thief.sendTo(s)
		if why := local.judge(thief.proofs[0]); (why != "") != c.isRevoked {
			t.Errorf("%s: got %q", c.name, why)
		}
	}
}

func TestThreatForgedNotice(t *testing.T) {
	t.Parallel()
	alice, mallory := write(t, 1, "release:1 revoke:2"), write(t, 100, "release:1 revoke:1")
	forged := *alice.proofs[1]
	forged.Entry = write(t, 1, "release:1 revoke:1").proofs[1].Entry
	if _, err := verify(forged.Encode()); err == nil {
		t.Error("an entry passes under another checkpoint")
	}
	all, _ := verify(mallory.proofs[1].Encode())
	if alice.open(&kv.Mem{}).add(alice.author, all) {
		t.Error("another author's notice is stored")
	}
	if alice.ledger = ledger.New(ledger.NewMem(), "private"); alice.open(&kv.Mem{}).add(mallory.author, all) {
		t.Error("another network's notice is stored")
	}
}

func TestThreatNoticeFlood(t *testing.T) {
	t.Parallel()
	local, records := write(t, 1, "release:1"), &kv.Mem{}
	s := local.open(records)
	alice, quiet := write(t, 1, "release:1 revoke:1"+strings.Repeat(" untag:1", 1200)), write(t, 10, "revoke:1")
	alice.sendTo(s)
	quiet.sendTo(s)
	for i := range uint64(5) {
		write(t, 100+i, "revoke:1 revoke:2 revoke:3").sendTo(s)
	}
	s.evict(20_000, map[ledger.AuthorID]bool{alice.author: true})
	s = local.open(records)
	if size := s.size(); size > maxPerAuthor+20_000 || s.get(quiet.author) == nil || local.judge(local.proofs[0]) == "" {
		t.Errorf("%d bytes for %d authors; the held image: %q", size, len(s.all()), local.judge(local.proofs[0]))
	}
}

func FuzzDecode(f *testing.F) {
	h := write(f, 1, "release:1 rotate revoke:1")
	fork, err := evidence.Between(h.proofs[0], write(f, 1, "release:2").proofs[0], tlog.Hash{}, nil)
	if err != nil {
		f.Fatal(err)
	}
	data, _ := fork.Encode()
	if all, err := decodeEvidence(data); len(all) == 0 || all[0].slot != forkSlot {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add(h.proofs[2].Encode())
	f.Add(peers.Encode(request{Author: h.author, Want: []Slot{-1, 0}}))
	f.Add(peers.Encode(response{List: list{0: {Rank: 3}}, Data: [][]byte{data}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = decode(b) // as from a damaged disk
		all, _ := verify(b)
		for _, n := range all {
			if n.author != h.author || (n.slot > 0) != (n.revoke != nil) {
				t.Errorf("got %+v", n)
			}
		}
		q, _ := decodeRequest(b)
		if a, _ := decodeResponse(b); len(q.Want) > maxSlots || len(a.List) > maxSlots {
			t.Errorf("%d and %d slots", len(q.Want), len(a.List))
		}
	})
}
