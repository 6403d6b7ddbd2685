package runs

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Voice is what one person says of an image, however often and from however many machines.
type Voice struct {
	Weight float64 // how much the viewer heeds the person, from 0 to 1; see Weights
	Days
	Endorsed bool // the person signed that the image is good
}

const (
	fullMonth     = 30 // days from which on a voice counts whole
	endorsedDays  = 15 // clean days that an endorsement is worth
	badDayWeight  = 3  // times as much as clean
	sharedWeight  = 0.5
	largestWeight = 0.25
)

// parts are how much a voice says for an image, and against it: together at most its weight.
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

// Score is the standing that voices give, from 0 to 100: one friend's clean month is 50, two are
// 67, four 80, nine 90. More clean days never lower it, and more bad ones never raise it.
func Score(voices ...Voice) int {
	good, bad := 0.0, 0.0
	for _, v := range voices {
		g, b := v.parts()
		good, bad = good+g, bad+b
	}
	return int(math.Round(100 * good / (1 + good + badDayWeight*bad)))
}

// Weights says how much people count for a viewer: whom she trusts 1, and those for whose
// judgement one of these vouches share ½, at most ¼ each. Whoever has several such vouches has
// the sum, up to ½. So a fooled friend adds half a voice, for however many he vouches. Everybody
// else counts nothing, and is missing.
func Weights[P cmp.Ordered](trusted []P, vouches map[P][]P) map[P]float64 {
	all := map[P]float64{}
	for _, p := range trusted {
		all[p] = 1
	}
	for _, by := range slices.Sorted(maps.Keys(all)) { // in order, for sums of fractions differ by it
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

// vouchedFor are those for whom somebody vouches who are not trusted anyway, each once.
func vouchedFor[P cmp.Ordered](vouched, trusted []P) []weightedVoter[P] {
	vouched = slices.Compact(slices.Sorted(slices.Values(vouched)))
	vouched = slices.DeleteFunc(vouched, func(p P) bool { return slices.Contains(trusted, p) })
	out := make([]weightedVoter[P], len(vouched))
	for i, p := range vouched {
		out[i] = weightedVoter[P]{p, min(sharedWeight/float64(len(vouched)), largestWeight)}
	}
	return out
}
