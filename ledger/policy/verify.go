package policy

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// MaxAhead is how far the witnesses' clocks may be ahead of the local clock.
const MaxAhead = time.Hour

// Result is the outcome of evaluating a checkpoint against a Policy.
type Result struct {
	Checkpoint ledger.Checkpoint
	Logs       []Log      // logs in the policy that signed the checkpoint
	Witnesses  []Cosigned // witnesses in the policy that cosigned the checkpoint
	Quorum     bool       // whether the quorum is met

	times []int64 // sorted Unix times, in seconds, of the cosignatures that count toward the quorum
}

// Cosigned records that a witness cosigned a checkpoint.
type Cosigned struct {
	Witness Witness
	Time    time.Time // time claimed by the witness
}

func checkKey(k note.Key) error {
	if k.Alg == note.MLDSA44 {
		return nil // already validated by note.ParseKey
	}
	if err := ledger.PublicKey(k.Public).Check(); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return nil
}

// Evaluate verifies a checkpoint's signatures by the policy's logs and witnesses, ignoring all others. It returns an
// error if the note is malformed or altered. A missing quorum is not an error.
func (p *Policy) Evaluate(signed []byte) (*Result, error) {
	n, err := note.Parse(signed)
	if err != nil {
		return nil, fmt.Errorf("reading checkpoint: %w", err)
	}
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return nil, fmt.Errorf("reading checkpoint: %w", err)
	}
	r := &Result{Checkpoint: c}
	for _, l := range p.Logs {
		if l.Key.Name != c.Origin {
			continue
		}
		_, ok, err := n.Find(l.Key)
		if err != nil {
			return nil, fmt.Errorf("verifying checkpoint: %w", err)
		}
		if ok {
			r.Logs = append(r.Logs, l)
		}
	}
	if err := r.count(p, n); err != nil {
		return nil, fmt.Errorf("verifying checkpoint: %w", err)
	}
	return r, nil
}

// count verifies the witness cosignatures on n and records them in r.
func (r *Result) count(p *Policy, n note.Note) error {
	seen := map[string]bool{} // witnesses that cosigned, and satisfied groups
	asked := p.quorumNames()
	for _, w := range p.Witnesses {
		sig, ok, err := n.Find(w.Key)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		at, _ := note.Time(sig)
		seen[w.Name] = true
		r.Witnesses = append(r.Witnesses, Cosigned{w, clampTime(at)})
		if asked[w.Name] {
			r.times = append(r.times, at)
		}
	}
	slices.Sort(r.times)
	r.Quorum = p.isQuorum(seen)
	return nil
}

// isQuorum reports whether the witnesses in seen form a quorum. It adds each group's result to seen.
func (p *Policy) isQuorum(seen map[string]bool) bool {
	for _, g := range p.Groups {
		k := 0
		for _, m := range g.Members {
			if seen[m] {
				k++
			}
		}
		seen[g.Name] = k >= g.Threshold
	}
	return p.Quorum == none || seen[p.Quorum]
}

// Reached reports whether the named witnesses satisfy the policy's quorum. It also returns two counts: "of" is the
// number of witnesses in the policy that can contribute to the quorum, and "asked" is how many of those are in the
// witnesses argument.
func (p *Policy) Reached(witnesses map[string]bool) (quorum bool, asked, of int) {
	below := p.quorumNames()
	for _, w := range p.Witnesses {
		if below[w.Name] {
			of++
			if witnesses[w.Name] {
				asked++
			}
		}
	}
	return p.isQuorum(maps.Clone(witnesses)), asked, of
}

// quorumNames returns the quorum's name and the names of all its direct and indirect members.
func (p *Policy) quorumNames() map[string]bool {
	out := map[string]bool{p.Quorum: true}
	for _, g := range slices.Backward(p.Groups) {
		if !out[g.Name] {
			continue
		}
		for _, m := range g.Members {
			out[m] = true
		}
	}
	return out
}

// Verify checks that a checkpoint is cosigned by the quorum and, if the policy lists logs, signed by one of them.
func (p *Policy) Verify(signed []byte) (*Result, error) {
	r, err := p.Evaluate(signed)
	if err != nil {
		return nil, err
	}
	if len(p.Logs) > 0 && len(r.Logs) == 0 {
		return nil, fmt.Errorf("verifying checkpoint of %s: %w", r.Checkpoint.Origin, ErrNotLogged)
	}
	if !r.Quorum {
		return nil, fmt.Errorf("verifying checkpoint of %s: %w: %d of the policy's %d", r.Checkpoint.Origin, ErrNoQuorum, len(r.Witnesses), len(p.Witnesses))
	}
	return r, nil
}

// VerifyFresh is like Verify, but also requires the median cosignature time to be at most maxAge before now. It always
// fails for "quorum none", which yields no time.
func (p *Policy) VerifyFresh(signed []byte, now time.Time, maxAge time.Duration) (*Result, error) {
	r, err := p.Verify(signed)
	if err != nil {
		return nil, err
	}
	at, ok := r.Time()
	if !ok {
		return nil, errors.Join(ErrStale, errors.New("no witness says when it was seen"))
	}
	switch {
	case at.After(now.Add(MaxAhead)):
		return nil, fmt.Errorf("%w: at %s, and here it is %s", ErrFuture, at.Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	case at.Before(now.Add(-maxAge)):
		return nil, fmt.Errorf("%w: at %s", ErrStale, at.Format(time.RFC3339))
	}
	return r, nil
}

// Time returns the lower median of the cosignature times of the quorum's witnesses, or false if none cosigned.
func (r *Result) Time() (time.Time, bool) {
	if len(r.times) == 0 {
		return time.Time{}, false
	}
	return clampTime(r.times[(len(r.times)-1)/2]), true
}

// clampTime converts Unix seconds to a time, capped at the end of the year 9999 to avoid overflow.
func clampTime(posix int64) time.Time {
	const endOf9999 = 253402300799
	return time.Unix(min(posix, endOf9999), 0).UTC()
}
