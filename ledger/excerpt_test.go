package ledger

import (
	"bytes"
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// A keptLog is a whole log with its author's keys.
type keptLog struct {
	*Ledger
	t         testing.TB
	author    AuthorID
	key, next Key
}

func newKeptLog(t testing.TB) *keptLog {
	k := &keptLog{Ledger: New(NewMem(), "test"), t: t}
	k.next, _ = GenerateKey(cryptorand.Reader)
	set := k.changeKeys()
	in := Inception{Network: "test", Keys: set.Keys, Threshold: 1, Next: set.Next, NextThreshold: 1}
	var err error
	if k.author, err = k.Incept(t.Context(), in, k.key); err != nil {
		t.Fatal(err)
	}
	return k
}

func (k *keptLog) changeKeys() KeySet {
	k.key = k.next
	k.next, _ = GenerateKey(cryptorand.Reader)
	return KeySet{[]PublicKey{k.key.Public()}, 1, []string{k.next.Public().Fingerprint()}, 1}
}

func (k *keptLog) add(st Statement) {
	if _, err := k.Append(k.t.Context(), k.author, []Key{k.key}, st); err != nil {
		k.t.Fatal(err)
	}
}

func (k *keptLog) answer(ctx context.Context, query []byte) ([]byte, error) {
	return k.ProveExcerpt(ctx, k.author, query)
}

func numberedRelease(repo, tag, image int) *Release {
	d := Descriptor{"a/b", digest.FromString(fmt.Sprint(image)), 1}
	return &Release{
		Repo: fmt.Sprint("r", repo), Tag: fmt.Sprint(tag), Image: d, Torrents: d,
		Infohash: strings.Repeat("a", infohashLen), Created: time.Unix(1.7e9, 0),
	}
}

func TestExcerptSignsLikeTheWholeLog(t *testing.T) {
	t.Parallel()
	k, dice, ctx := newKeptLog(t), rand.New(rand.NewPCG(1, 0)), t.Context()
	release := func() *Release { return numberedRelease(dice.IntN(6), dice.IntN(15), dice.IntN(60)) }
	refused := 0
	for step := range 100 {
		var drafts []Draft
		for range 1 + dice.IntN(4) {
			drafts = append(drafts, Draft{release(), []Key{k.key}})
		}
		x := NewExcerpt("test", k.author, k.answer)
		got, gotErr := x.SignAll(ctx, drafts)
		want, err := k.AppendAll(ctx, k.author, drafts)
		isSame := slices.EqualFunc(got, want, func(a, b *Proved) bool { return bytes.Equal(a.Encode(), b.Encode()) })
		if !isSame || fmt.Sprint(gotErr) != fmt.Sprint(err) {
			t.Fatalf("step %d gives other entries: %v, want %v", step, gotErr, err)
		}
		if err != nil {
			refused++
		}
		head, _ := k.Head(k.author)
		switch r := release(); {
		case step == 80:
			k.add(&Transfer{Repo: r.Repo, To: newKeptLog(t).author})
		case step%40 == 9:
			k.add(&Rotate{k.changeKeys()})
		case step%40 == 29:
			k.add(&Recover{k.changeKeys(), head.Size - 5})
		case step%20 == 5:
			k.add(&Revoke{Digest: r.Image.Digest})
		case step%5 == 0:
			k.add(&Revoke{Repo: r.Repo, Tag: r.Tag})
		}
		size := 1 + dice.Uint64N(head.Size)
		err = x.Read(ctx, func(l *Ledger) error {
			got, _ := l.RootAt(k.author, size)
			if want, _ := k.RootAt(k.author, size); got != want {
				return errors.New("another root")
			}
			return nil
		})
		if err != nil {
			t.Fatalf("step %d, at %d entries: %v", step, size, err)
		}
	}
	if refused == 0 || refused > 50 {
		t.Errorf("%d batches were refused", refused)
	}
}

func TestExcerptTrustsNoAnswer(t *testing.T) {
	t.Parallel()
	k, other := newKeptLog(t), newKeptLog(t)
	k.add(numberedRelease(0, 0, 0))
	k.add(numberedRelease(0, 1, 1))
	var old excerptProof
	answer, _ := k.answer(t.Context(), []byte(`{"keys":["keys","retired","tag/r0:0"],"entries":[1]}`))
	_ = json.Unmarshal(answer, &old)
	k.add(numberedRelease(0, 2, 2))
	earlier, _ := k.prove(k.author, 2)
	foreign, _ := other.prove(other.author, 0)
	for name, change := range map[string]func(*excerptProof){
		"nothing":            func(*excerptProof) {},
		"denies a key":       func(p *excerptProof) { p.Items[2].Value = nil },
		"invents a key":      func(p *excerptProof) { p.Items[1].Value = []byte("{}") },
		"omits a key":        func(p *excerptProof) { p.Items = p.Items[:2] },
		"omits an entry":     func(p *excerptProof) { p.Entries = nil },
		"another entry":      func(p *excerptProof) { p.Entries[0].Entry = earlier.Entry },
		"an old state":       func(p *excerptProof) { p.Items = old.Items },
		"not the last entry": func(p *excerptProof) { p.Last, p.Items = earlier.Encode(), old.Items },
		"a shorter log":      func(p *excerptProof) { *p = old },
		"another author":     func(p *excerptProof) { p.Last = foreign.Encode() },
	} {
		x := NewExcerpt("test", k.author, func(ctx context.Context, query []byte) ([]byte, error) {
			var p excerptProof
			answer, _ := k.answer(ctx, query)
			if _ = json.Unmarshal(answer, &p); len(p.Entries) > 0 {
				change(&p)
			}
			return json.Marshal(p)
		})
		err := x.Read(t.Context(), func(l *Ledger) error { // it ignores all errors
			index, _ := l.Tagged(k.author, "r0", "0")
			_, _ = l.entry(k.author, index)
			return nil
		})
		if errors.Is(err, ErrUnsettled) == (name == "nothing") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	err := NewExcerpt("test", k.author, k.answer).Read(t.Context(), func(l *Ledger) error {
		_, _ = l.Tags(k.author, "r0", "", 1)
		return nil
	})
	if !errors.Is(err, ErrUnsettled) {
		t.Errorf("a list gives %v", err)
	}
}

// Peers choose the size.
func TestRootAtImpossibleSize(t *testing.T) {
	k := newKeptLog(t)
	for _, size := range []uint64{1 << 41, 1<<41 + 1} {
		if _, err := k.RootAt(k.author, size); !errors.Is(err, ErrNotFound) {
			t.Errorf("%d: got %v", size, err)
		}
	}
}

func FuzzExcerpt(f *testing.F) {
	k := newKeptLog(f)
	k.add(numberedRelease(0, 0, 0))
	k.add(&Rotate{k.changeKeys()})
	query := []byte(`{"keys":["keys","retired","tag/r0:0"],"entries":[0,1,9]}`)
	answer, _ := k.answer(f.Context(), query)
	f.Add(query)
	f.Add(answer)
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = k.ProveExcerpt(t.Context(), k.author, b)
		s, err := verifyExcerpt("test", k.author, b)
		if err != nil {
			return
		}
		for key, value := range s.state.items {
			if want, _ := k.store.State(k.author, key); !bytes.Equal(value, want) {
				t.Errorf("%s is %s, want %s", key, value, want)
			}
		}
	})
}
