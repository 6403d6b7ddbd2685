package runs

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Voice is one person's combined reports about an image, from all their machines.
type Voice struct {
	Weight float64 // the user's trust in the person, from 0 to 1; see Weights
	Days
	Endorsed bool // the person signed that the image is good
}

const (
	fullMonth     = 30 // days of use at which a report has full weight
	endorsedDays  = 15 // an endorsement counts as this many days without failures
	badDayWeight  = 3  // a day with failures weighs as much as this many days without
	sharedWeight  = 0.5
	largestWeight = 0.25
)

// parts returns how much one person's reports count for the image (days without failures, endorsement) and against it
// (days with failures). The sum is at most v.Weight.
func (v Voice) parts() (good, bad float64) {
	c, b := float64(max(v.Clean, 0)), float64(max(v.Bad, 0))
	if v.Endorsed {
		c += endorsedDays
	}
	if c+b == 0 {
		return 0, 0
	}
	f := v.Weight / max(c+b, fullMonth)
	return f * c, f * b
}

// Score combines people's reports about an image into a score from 0 to 100. A month without failures gives 50 if one
// trusted person reports it, 67 for two people, 80 for four and 90 for nine. More days without failures never lower
// the score, and more days with failures never raise it.
func Score(voices ...Voice) int {
	good, bad := 0.0, 0.0
	for _, v := range voices {
		g, b := v.parts()
		good, bad = good+g, bad+b
	}
	return int(math.Round(100 * good / (1 + good + badDayWeight*bad)))
}

// Weights returns how much each person's reports count. Trusted people get weight 1. vouches lists the people whom
// each person recommends. Each trusted person splits a weight of ½ among those, giving each at most ¼. So a trusted
// person who is fooled by fake identities gives them at most ½ in total. Someone with several recommendations gets at
// most ½. Everyone else is omitted.
func Weights[P cmp.Ordered](trusted []P, vouches map[P][]P) map[P]float64 {
	all := map[P]float64{}
	for _, p := range trusted {
		all[p] = 1
	}
	for _, by := range slices.Sorted(maps.Keys(all)) { // sorted, because float sums depend on order
		for _, p := range vouchedFor(vouches[by], trusted) {
			all[p.who] = min(all[p.who]+p.weight, sharedWeight)
		}
	}
	return all
}

type weightedVoter[P any] struct {
	who    P
	weight float64
}

// vouchedFor returns the voting weight that one trusted person passes on to each of the people they recommend, listed
// in vouched. The weight is split equally, up to a cap. Duplicates and people in trusted are skipped.
func vouchedFor[P cmp.Ordered](vouched, trusted []P) []weightedVoter[P] {
	vouched = slices.Compact(slices.Sorted(slices.Values(vouched)))
	vouched = slices.DeleteFunc(vouched, func(p P) bool { return slices.Contains(trusted, p) })
	out := make([]weightedVoter[P], len(vouched))
	for i, p := range vouched {
		out[i] = weightedVoter[P]{p, min(sharedWeight/float64(len(vouched)), largestWeight)}
	}
	return out
}
