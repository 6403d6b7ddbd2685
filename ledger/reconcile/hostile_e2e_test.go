//go:build e2e

package reconcile

import (
	"errors"
	"math/rand/v2"
	"testing"
)

// A session with a dishonest responder terminates.
func TestLyingResponder(t *testing.T) {
	t.Parallel()
	mine, _ := differ(rand.New(rand.NewPCG(5, 5)), 20_000, 0)
	for name, lie := range map[string]func(r *rand.Rand, i int, g *group) []result{
		"everything differs": func(_ *rand.Rand, _ int, g *group) []result { return []result{allDiffers(g)} },
		"one result a round": func(_ *rand.Rand, i int, g *group) []result {
			if i > 0 {
				return nil
			}
			return []result{allDiffers(g)}
		},
		"more than can be told": func(_ *rand.Rand, _ int, g *group) []result {
			if g.kind == tagList {
				return []result{{outcome: tooMany, count: 1 << 63}}
			}
			return []result{allDiffers(g)}
		},
		"a little too much": func(_ *rand.Rand, _ int, g *group) []result {
			if g.kind == tagList {
				return []result{{outcome: tooMany, count: 1}}
			}
			return []result{allDiffers(g)}
		},
		"heads that do not exist": func(r *rand.Rand, i int, g *group) []result {
			if i > 50 {
				return nil
			}
			return []result{{outcome: listed, heads: invented(r, g.span, 100)}}
		},
		"anything": func(r *rand.Rand, _ int, g *group) []result {
			switch {
			case r.IntN(50) == 0:
				return nil
			case g.kind == tagList && r.IntN(2) == 0:
				return []result{{outcome: tooMany, count: 1 + r.Uint64N(100_000)}}
			case g.kind == tagList:
				return []result{{outcome: listed, heads: invented(r, g.span, r.IntN(3))}}
			}
			d := allDiffers(g)
			d.mask &= uint16(r.Uint32())
			return []result{d}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(6, 6))
			c, err := runLie(t, indexOf(t, mine...), func(i int, g *group) []result { return lie(r, i, g) })
			t.Logf("%d rounds, %d bytes asked: %v", c.rounds, c.asked, err)
			if err != nil && !errors.Is(err, ErrTooMuch) && !errors.Is(err, ErrBadAnswer) {
				t.Error(err)
			}
		})
	}
}

// runLie answers every group with lie, up to the first that it leaves out, and
// holds the session to its bounds.
func runLie(t *testing.T, x *Index, lie func(i int, g *group) []result) (c cost, err error) {
	t.Helper()
	s := newSession(x, salt{1})
	s.MaxRounds = 60
	for req := s.First(); ; {
		r, err := decodeRequest(req)
		if err != nil {
			t.Fatal(err)
		}
		var results []result
		for i := range r.groups {
			res := lie(i, &r.groups[i])
			if res == nil && i > 0 {
				break
			}
			if res == nil {
				res = []result{allDiffers(&r.groups[i])}
			}
			results = append(results, res...)
		}
		c.rounds++
		c.asked += len(req)
		next, _, done, err := s.Next(encodeResponse(results))
		if len(s.pending) > maxPendingRanges || c.rounds > s.MaxRounds || len(req) > MaxRequest {
			t.Fatalf("beyond all bounds: %+v, %d ranges", c, len(s.pending))
		}
		if done || err != nil {
			if _, _, done, again := s.Next([]byte{version, 0}); done || again == nil {
				t.Error("a session that is over goes on")
			}
			return c, err
		}
		req = next
	}
}

func allDiffers(g *group) result {
	switch g.kind {
	case tagList:
		return result{outcome: listed}
	case sixteenFingerprints:
		return result{outcome: differing16, mask: 0xffff}
	}
	return result{outcome: differing, mask: 1<<len(g.hashes) - 1}
}
