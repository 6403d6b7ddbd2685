package policy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// Rule is a node's witness policy together with how strictly it is enforced. The zero Rule accepts everything.
type Rule struct {
	Policy   *Policy          // the trusted witnesses and their quorum; nil if none is known
	Required bool             // reject checkpoints without a quorum
	MaxAge   time.Duration    // maximum age of the cosignatures; 0 means no limit
	Now      func() time.Time // returns the current time; nil means time.Now
}

var _ ledger.WitnessRule = Rule{}

// Sighting is the result of evaluating a checkpoint's witness cosignatures against a Rule.
type Sighting struct {
	Checkpoint ledger.Checkpoint
	Signed     []byte     // the encoded checkpoint, with the signatures from all copies of it that were given
	Seen       []Cosigned // witnesses in the policy that cosigned
	Of         int        // number of witnesses in the policy that can contribute to the quorum
	Asked      int        // number of witnesses that cosigned and count toward the quorum
	Unknown    int        // number of cosignatures by unknown keys
	Quorum     bool       // whether the quorum is met
	Time       time.Time  // median cosignature time (see Result.Time), or zero
	Wrong      error      // why the rule is not satisfied, or nil
}

// Judge evaluates signed checkpoints of one log and returns the best result. It prefers one that satisfies the rule,
// then the most witnesses, then the largest tree. Cosignatures of the same tree are merged. Invalid ones are dropped,
// since anyone could have added them. The caller must have checked that the checkpoints belong to the log.
func (r Rule) Judge(checkpoints ...[]byte) Sighting {
	best := Sighting{Wrong: ErrNoQuorum}
	for _, n := range r.merge(checkpoints) {
		if s, err := r.evaluate(n); err == nil && (best.Signed == nil || s.better(best)) {
			best = s
		}
	}
	return best
}

func (s Sighting) better(t Sighting) bool {
	if (s.Wrong == nil) != (t.Wrong == nil) {
		return s.Wrong == nil
	}
	return cmp.Or(
		cmp.Compare(s.Asked, t.Asked),
		cmp.Compare(s.Checkpoint.Size, t.Checkpoint.Size),
		s.Time.Compare(t.Time),
	) > 0
}

// merge parses checkpoints and combines the signatures of those with identical text.
func (r Rule) merge(checkpoints [][]byte) []note.Note {
	var out []note.Note
	for _, signed := range checkpoints {
		n, err := note.Parse(signed)
		if err != nil {
			continue
		}
		i := slices.IndexFunc(out, func(o note.Note) bool { return o.Text == n.Text })
		if i < 0 {
			out = append(out, note.Note{Text: n.Text, Sigs: n.Sigs})
			i = len(out) - 1
		}
		if clean, _, err := out[i].Adopt(n.Sigs, r.Policy.keys()...); err == nil {
			out[i] = clean
		}
	}
	return out
}

// keys returns the witnesses' keys. p may be nil.
func (p *Policy) keys() []note.Key {
	if p == nil {
		return nil
	}
	out := make([]note.Key, len(p.Witnesses))
	for i, w := range p.Witnesses {
		out[i] = w.Key
	}
	return out
}

func (r Rule) evaluate(n note.Note) (Sighting, error) {
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return Sighting{}, err
	}
	s := Sighting{Checkpoint: c, Signed: n.Encode()}
	for _, sig := range n.Sigs {
		known := slices.ContainsFunc(r.Policy.keys(), func(k note.Key) bool { return k.Made(sig) })
		if _, timed := note.Time(sig); timed && !known && sig.Name != c.Origin {
			s.Unknown++
		}
	}
	if r.Policy == nil {
		if r.Required {
			s.Wrong = ErrNoQuorum
		}
		return s, nil
	}
	got, err := r.Policy.Evaluate(s.Signed)
	if err != nil {
		return Sighting{}, err
	}
	asked := r.Policy.quorumNames()
	for _, w := range r.Policy.Witnesses {
		if asked[w.Name] {
			s.Of++
		}
	}
	s.Seen, s.Asked, s.Quorum = got.Witnesses, len(got.times), got.Quorum
	s.Time, _ = got.Time()
	if r.MaxAge > 0 {
		_, s.Wrong = r.Policy.VerifyFresh(s.Signed, r.now(), r.MaxAge)
	} else {
		_, s.Wrong = r.Policy.Verify(s.Signed)
	}
	return s, nil
}

func (r Rule) now() time.Time {
	if r.Now == nil {
		return time.Now()
	}
	return r.Now()
}

// Witnessed evaluates the witness cosignatures on checkpoints of one log. ok is true if one checkpoint satisfies r, or
// if r is not enforced. size is the entry count of the best checkpoint, and text explains the result to the user. It
// implements ledger.WitnessRule.
func (r Rule) Witnessed(checkpoints ...[]byte) (ok bool, size uint64, text string) {
	s := r.Judge(checkpoints...)
	return s.Wrong == nil || !r.Required, s.Checkpoint.Size, s.describe(r)
}

// IsRequired reports whether checkpoints without enough witness cosignatures are rejected. It implements
// ledger.WitnessRule.
func (r Rule) IsRequired() bool { return r.Required }

// describe returns a human-readable summary of the cosignatures and whether they satisfy r.
func (s Sighting) describe(r Rule) string {
	var b strings.Builder
	switch {
	case r.Policy == nil && s.Unknown == 0:
		b.WriteString("No witness cosigned the log, and this node has no witness policy that requires any.")
	case r.Policy == nil:
		fmt.Fprintf(&b, "The log has %s by witnesses that this node does not know, because it has no witness policy.", cosignatures(s.Unknown))
	default:
		fmt.Fprintf(&b, "%d of %d witnesses cosigned the log", s.Asked, s.Of)
		if s.Signed != nil {
			fmt.Fprintf(&b, " at size %d", s.Checkpoint.Size)
		}
		b.WriteString(s.reason(r))
		if s.Unknown > 0 {
			fmt.Fprintf(&b, " This node ignores %s by other witnesses.", cosignatures(s.Unknown))
		}
	}
	if s.Wrong != nil && !r.Required && r.Policy != nil {
		b.WriteString(" This node does not require it.")
	}
	return b.String()
}

// reason returns a clause that says why the cosignatures in s do or do not satisfy r. It ends the summary shown to
// users.
func (s Sighting) reason(r Rule) string {
	at := s.Time.Format(time.RFC3339)
	switch {
	case s.Wrong == nil && s.Time.IsZero():
		return ", and the policy requires none."
	case s.Wrong == nil:
		return ", at " + at + " (the median), which is enough."
	case errors.Is(s.Wrong, ErrFuture):
		return ", at " + at + " (the median), but this node's clock shows " + r.now().UTC().Format(time.RFC3339) + ": one of them is wrong."
	case errors.Is(s.Wrong, ErrStale) && s.Time.IsZero():
		return ", and without a cosignature its age is unknown."
	case errors.Is(s.Wrong, ErrStale):
		return ", at " + at + " (the median), which is older than the " + r.MaxAge.String() + " allowed: newer entries may have been withheld."
	case errors.Is(s.Wrong, ErrNotLogged):
		return ", and it is not one of the logs in the policy."
	default:
		return ", which is not enough for the policy."
	}
}

func cosignatures(n int) string {
	if n == 1 {
		return "one cosignature"
	}
	return fmt.Sprintf("%d cosignatures", n)
}
