package reconcile

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// invented are heads in a range that nobody has.
func invented(r *rand.Rand, s span, n int) []item {
	out := make([]item, n)
	for i := range out {
		for j := range out[i].id {
			out[i].id[j] = byte(r.Uint32())
		}
		out[i] = moved(out[i], s)
		out[i].size = 1 + r.Uint64N(maxSize)
	}
	slices.SortFunc(out, func(a, b item) int { return slices.Compare(a.id[:], b.id[:]) })
	return out
}

// moved gives an item an id in a range.
func moved(it item, s span) item {
	for bit := range s.depth {
		mask := byte(0x80) >> (bit % 8)
		it.id[bit/8] &^= mask
		if s.prefix>>(s.depth-1-bit)&1 != 0 {
			it.id[bit/8] |= mask
		}
	}
	return it
}

// A response that does not match the first request is rejected.
func TestAnswersThatDoNotFit(t *testing.T) {
	t.Parallel()
	many, _ := differ(rand.New(rand.NewPCG(5, 5)), 100, 0)
	one := invented(rand.New(rand.NewPCG(1, 1)), span{}, 1)
	for name, row := range map[string]struct {
		mine   []Head
		answer []result
	}{
		"two prints for one":      {many, []result{{outcome: differing, mask: 2}}},
		"sixteen for one":         {many, []result{{outcome: differing16, mask: 1}}},
		"too many for a print":    {many, []result{{outcome: tooMany, count: 1}}},
		"a print for a list":      {many[:3], []result{{outcome: differing, mask: 1}}},
		"sixteen for a list":      {many[:3], []result{{outcome: differing16, mask: 1}}},
		"more than was asked for": {many, []result{{outcome: listed, heads: one}, {outcome: listed}}},
	} {
		s := New(indexOf(t, row.mine...))
		s.First()
		if req, theirs, done, err := s.Next(encodeResponse(row.answer)); !errors.Is(err, ErrBadAnswer) || req != nil || theirs != nil || done {
			t.Errorf("%s: %x, %v, %v, %v", name, req, theirs, done, err)
		}
	}
	s := New(indexOf(t, many...))
	s.First()
	req, _, _, err := s.Next([]byte{version, 1})
	if err != nil {
		t.Fatal(err)
	}
	r, err := decodeRequest(req)
	if err != nil || r.groups[0].kind != sixteenFingerprints {
		t.Fatalf("%+v, %v", r, err)
	}
	if req, _, _, err = s.Next([]byte{version, 0x10, 0x80, 0}); err != nil { // only the last part differs
		t.Fatal(err)
	}
	outside := invented(rand.New(rand.NewPCG(1, 1)), span{4, 3}, 1)
	if _, _, _, err := s.Next(encodeResponse([]result{{outcome: listed, heads: outside}})); !errors.Is(err, ErrBadAnswer) {
		t.Errorf("a head outside of %x: %v", req, err)
	}
}

// Author IDs crafted to share a prefix cost only a few extra rounds.
func TestIDsWithSharedPrefix(t *testing.T) {
	t.Parallel()
	for _, n := range []int{100, 2_000, 20_000} {
		for _, depth := range []uint8{24, 40, maxDepth} {
			r := rand.New(rand.NewPCG(uint64(n), uint64(depth)))
			prefix := span{depth, r.Uint64N(1 << depth)}
			x, y := NewIndex(), NewIndex()
			var want []Head
			for i, it := range invented(r, prefix, n) {
				if i%2 == 0 { // the rest of the id is random: the same in both
					x.root.insert(&it, 0)
				}
				if i%2 == 0 || i%20 == 1 {
					y.root.insert(&it, 0)
				}
				if i%20 == 1 {
					want = append(want, it.head())
				}
			}
			slices.SortFunc(want, byID)
			got, c := run(t, x, y, salt{2})
			if diff := cmp.Diff(want, got); diff != "" {
				t.Fatalf("%d share %d bits: want -, got +:\n%s", n, depth, diff)
			}
			t.Logf("%d share %d bits: %d rounds, %d bytes", n, depth, c.rounds, c.asked+c.answered)
			if c.rounds > 25 {
				t.Errorf("%d share %d bits: %d rounds", n, depth, c.rounds)
			}
		}
	}
}

// A session that hits MaxRounds keeps its results, and a new session continues from them.
func TestRoundsAreBounded(t *testing.T) {
	t.Parallel()
	var theirs []Head
	for i := range 50_000 {
		theirs = append(theirs, headOf(i, 2))
	}
	x, y := NewIndex(), indexOf(t, theirs...)
	for range 20 {
		s := New(x)
		s.MaxRounds = 3
		for req := s.First(); ; {
			ans, err := y.Respond(req)
			if err != nil {
				t.Fatal(err)
			}
			next, heads, done, err := s.Next(ans)
			if err != nil && !errors.Is(err, ErrTooMuch) {
				t.Fatal(err)
			}
			for _, h := range heads {
				if err := x.Set(h); err != nil {
					t.Fatal(err)
				}
			}
			if done && x.Len() == len(theirs) {
				return
			}
			if done || err != nil {
				break
			}
			req = next
		}
	}
	t.Errorf("after 20 sessions of 3 rounds %d of %d are here", x.Len(), len(theirs))
}

// BenchmarkHostileRequest answers the requests that cost a responder most.
func BenchmarkHostileRequest(b *testing.B) {
	heads, _ := differ(rand.New(rand.NewPCG(5, 5)), 100_000, 0)
	x := indexOf(b, heads...)
	for name, fill := range map[string]group{
		"prints":      {span{depth: 14}, oneFingerprint, make([]shortHash, 1)},
		"sixteens":    {span{depth: 8}, sixteenFingerprints, make([]shortHash, 16)},
		"empty lists": {span{depth: 15}, tagList, nil},
	} {
		b.Run(name, func(b *testing.B) {
			e := newEncoder(salt{})
			for g := fill; g.prefix < 1<<g.depth; g.prefix++ {
				if !e.add(&g) {
					break
				}
			}
			for b.Loop() {
				if _, err := x.Respond(e.frame); err != nil {
					b.Fatal(err)
				}
			}
			b.SetBytes(int64(len(e.frame)))
		})
	}
}

// TestAnswersAreBounded asks for more than fits into an answer.
func TestAnswersAreBounded(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(8, 8))
	x := NewIndex()
	for _, it := range invented(r, span{}, 2*headsPerResponse+1000) {
		x.root.insert(&it, 0)
	}
	strange := make([]shortHash, 1000) // tags that nothing has
	for i := range strange {
		strange[i][4], strange[i][3] = byte(i), byte(i>>8)
	}
	for name, row := range map[string]struct {
		groups []group
		want   []outcome
	}{
		"two that never fit":            {[]group{{span{1, 0}, tagList, nil}, {span{1, 1}, tagList, nil}}, []outcome{tooMany, tooMany}},
		"one that would without tags":   {[]group{{span{1, 0}, tagList, strange}}, []outcome{tooMany}},
		"one that fits before it":       {[]group{{span{2, 0}, tagList, nil}, {span{1, 1}, tagList, strange}}, []outcome{listed}},
		"two that do not fit together":  {[]group{{span{2, 0}, tagList, nil}, {span{2, 1}, tagList, nil}}, []outcome{listed}},
		"a print after what is too big": {[]group{{span{1, 0}, tagList, nil}, {span{1, 1}, oneFingerprint, make([]shortHash, 1)}}, []outcome{tooMany, differing}},
	} {
		req := (&request{groups: row.groups}).encode()
		ans, err := x.Respond(req)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		results, err := decodeResponse(ans, len(row.groups))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got []outcome
		for _, res := range results {
			got = append(got, res.outcome)
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%s: %v, want %v", name, got, row.want)
		}
	}
}
