package people

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Said is the result of verifying one signature.
type Said struct {
	Key      string // [Key.ID] of the signing key or subkey
	Fault    *Fault // nil if the signature is valid
	Role     string // role stated by the signer
	Outlived bool   // the key has expired, but the signature is timestamped earlier
}

// BeforeExpiry is the Signer.Why of a valid signature whose key has since expired.
const BeforeExpiry = "before the key expired"

// Statuses of a [Signer], in addition to those of a [Fault].
const (
	Good    = "good"
	Missing = "missing"
)

// Signer is the status of one person's signature.
type Signer struct {
	Name string `json:"name"`
	Word string `json:"state"` // good, missing, expired, revoked, weak, altered or unfit
	Why  string `json:"why,omitempty"`
}

// Answer is the result of checking an image's signatures against a rule.
type Answer struct {
	Need    int    // required number of signatures
	As      string // required role
	Got     int
	Signers []Signer // status of each person who may sign under the rule, valid signers first
	Unsure  string   // why some signatures may not have been found, as a sentence fragment
}

// Enough reports whether the image has the required number of signatures.
func (a Answer) Enough() bool { return a.Got >= a.Need }

// Answer checks an image's signatures against the rule r. said holds the verification result of each signature. A
// person who signed several times counts once.
func (t *Trust) Answer(r Rule, said []Said, now time.Time) Answer {
	a := Answer{Need: r.Signatures, As: r.As}
	asked := t.PeopleOf(r)
	for _, p := range asked {
		s := Signer{Name: p.Name, Word: Missing}
		if f := p.State(now); f != nil {
			s.Word, s.Why = f.Word, f.Why
		}
		for _, one := range said {
			if by, _, ok := t.Owner(one.Key); !ok || by != p.Name || (r.As != "" && one.Role != r.As) {
				continue
			}
			if one.Fault == nil {
				if s = (Signer{Name: p.Name, Word: Good}); one.Outlived {
					s.Why = BeforeExpiry
				}
				break
			}
			s.Word, s.Why = one.Fault.Word, one.Fault.Why
		}
		if s.Word == Good {
			a.Got++
		}
		a.Signers = append(a.Signers, s)
	}
	for _, name := range r.Of {
		if t.Person(name) == nil {
			a.Signers = append(a.Signers, Signer{name, Missing, "this node has no key of " + name})
		}
	}
	slices.SortStableFunc(a.Signers, func(a, b Signer) int {
		switch {
		case a.Word == b.Word || (a.Word != Good && b.Word != Good):
			return 0
		case a.Word == Good:
			return -1
		}
		return 1
	})
	return a
}

// maxNamesShown is the maximum number of people listed by name in a message about an image's signatures.
const maxNamesShown = 8

// Text describes the result for users.
func (a Answer) Text() string {
	var good, others []string
	for _, s := range a.Signers {
		switch {
		case s.Word == Good && s.Name == "me":
			good = append(good, "you")
		case s.Word == Good && s.Why != "" && a.Got == 1:
			good = append(good, s.Name+", "+s.Why)
		case s.Word == Good && s.Why != "":
			good = append(good, s.Name+" ("+s.Why+")")
		case s.Word == Good:
			good = append(good, s.Name)
		case s.Word == Missing && s.Why == "":
			others = append(others, s.Name+" did not sign")
		case s.Word == Missing:
			others = append(others, s.Why)
		default:
			others = append(others, s.Name+": "+Fault{s.Word, s.Why}.String())
		}
	}
	as := ""
	if a.As != "" {
		as = " as " + a.As
	}
	text := "No trusted signature" + as
	if len(good) > 0 {
		text = "Signed" + as + " by " + joinNames(good, "and")
	}
	if a.Need == 0 {
		return text + "; no rule requires more."
	}
	required := fmt.Sprintf("the rule requires %d signatures", a.Need)
	if a.Need == 1 {
		required = "the rule requires 1 signature"
	}
	if a.Enough() {
		return text + "; " + required + "."
	}
	text += ", but " + required
	if len(others) == 0 {
		return text + "."
	}
	if len(others) > maxNamesShown {
		others = append(others[:maxNamesShown:maxNamesShown], fmt.Sprintf("%d more did not sign", len(others)-maxNamesShown))
	}
	text += ": " + strings.Join(others, ", ")
	if a.Unsure != "" {
		text += "; " + a.Unsure
	}
	return text + "."
}

// joinNames formats names as "a, b and c", with last as the conjunction. Long lists are shortened.
func joinNames(names []string, last string) string {
	if len(names) > maxNamesShown {
		names = append(names[:maxNamesShown:maxNamesShown], fmt.Sprintf("%d more", len(names)-maxNamesShown))
	}
	if n := len(names); n > 1 {
		return strings.Join(names[:n-1], ", ") + " " + last + " " + names[n-1]
	}
	return strings.Join(names, "")
}
