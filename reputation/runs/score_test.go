package runs

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func clean(weight float64, days int) Voice { return Voice{Weight: weight, Days: Days{Clean: days}} }

func repeat(v Voice, n int) []Voice {
	all := make([]Voice, n)
	for i := range all {
		all[i] = v
	}
	return all
}

func TestScore(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		voices []Voice
		want   int
	}{
		{"nobody", nil, 0},
		{"one friend's clean month", repeat(clean(1, 30), 1), 50},
		{"two", repeat(clean(1, 30), 2), 67},
		{"four", repeat(clean(1, 400), 4), 80},
		{"nine", repeat(clean(1, 30), 9), 90},
		{"half a month", repeat(clean(1, 15), 1), 33},
		{"an endorsement is half a month", []Voice{{Weight: 1, Endorsed: true}}, 33},
		{"half a voice", repeat(clean(0.5, 30), 1), 33},
		{"only bad days", []Voice{{Weight: 1, Days: Days{Bad: 30}}}, 0},
		{"among 30 others", repeat(clean(1, 30), 31), 97},
		{"one of whom crashes daily", append(repeat(clean(1, 30), 30), Voice{Weight: 1, Days: Days{Bad: 30}}), 88},
		{"strangers", repeat(clean(0, 400), 10_000), 0},
		{"days that cannot be", []Voice{{Weight: 1, Days: Days{Clean: -5, Bad: -5}}}, 0},
	} {
		if got := Score(c.voices...); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

// More clean days never lower a standing, and more bad ones never raise it.
func TestScoreIsMonotone(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	for range 200_000 {
		voices := make([]Voice, 1+r.IntN(5))
		for i := range voices {
			voices[i] = Voice{[]float64{0, 0.01, 0.25, 0.5, 1}[r.IntN(5)], Days{r.IntN(60), r.IntN(60)}, r.IntN(4) == 0}
		}
		before := Score(voices...)
		one := &voices[r.IntN(len(voices))]
		was := *one
		one.Clean += 1 + r.IntN(40)
		if after := Score(voices...); after < before || after > 100 {
			t.Fatalf("%+v has more clean days, %d: %d became %d", was, one.Clean, before, after)
		}
		*one = was
		one.Bad += 1 + r.IntN(40)
		if after := Score(voices...); after > before || after < 0 {
			t.Fatalf("%+v has more bad days, %d: %d became %d", was, one.Bad, before, after)
		}
	}
}

func TestWeights(t *testing.T) {
	t.Parallel()
	var crowd []string
	for i := range 10_000 {
		crowd = append(crowd, fmt.Sprint("stranger", i))
	}
	w := Weights([]string{"ann", "bob", "cyd", "dan"}, map[string][]string{
		"ann": {"eve", "bob", "eve"}, "bob": {"eve", "fay", "gil"}, "cyd": {"eve", "ann"}, "dan": crowd,
		"eve": {"hal"}, "stranger1": {"hal"},
	})
	for who, want := range map[string]float64{"ann": 1, "bob": 1, "eve": 0.5, "fay": 0.5 / 3, "hal": 0, "stranger7": 0.5 / 10_000} {
		if got := w[who]; got != want {
			t.Errorf("%s counts %v, want %v", who, got, want)
		}
	}
	if one := Weights([]string{"ann"}, map[string][]string{"ann": {"eve"}})["eve"]; one != 0.25 {
		t.Errorf("for whom one friend vouches counts %v, want ¼", one)
	}
}

// A friend tricked into vouching for any number of strangers adds a total weight of at most ½.
func TestThreatFooledFriendAddsHalfAVoice(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 2, 3, 1_000, 10_000} {
		var crowd []string
		for i := range n {
			crowd = append(crowd, fmt.Sprint("stranger", i))
		}
		w := Weights([]string{"ann", "bob"}, map[string][]string{"bob": crowd})
		var praise, blame []Voice
		for _, who := range crowd {
			praise = append(praise, clean(w[who], 400))
			blame = append(blame, Voice{Weight: w[who], Days: Days{Bad: 400}})
		}
		if got := Score(praise...); got > 33 {
			t.Errorf("%d strangers lift an image that nobody else ran to %d", n, got)
		}
		four := repeat(clean(1, 30), 4)
		if got := Score(append(blame, four...)...); got < 61 { // 4 / (1 + 4 + 3·½)
			t.Errorf("%d strangers press an image of four friends to %d", n, got)
		}
	}
}
