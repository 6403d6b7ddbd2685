package runs

import "fmt"

// Standing is the reputation of an image or author among the people you trust and the people they vouch for.
type Standing struct {
	Score  int `json:"score"`  // reputation score, from 0 (worst) to 100 (best)
	People int `json:"people"` // number of people behind the score
	// Said lists each person's report, highest weight first. It is omitted in listings.
	Said []RanSaid `json:"said,omitempty"`
}

// RanSaid is the opinion of one person about an image.
type RanSaid struct {
	Who    string  `json:"who"`    // your name for the person
	Weight float64 `json:"weight"` // weight of the person's report, from 0 to 1
	// VouchedBy lists the trusted people who vouch for this person, if you do not trust the person directly.
	VouchedBy []string `json:"vouched_by,omitempty"`
	Days
	Endorsed bool `json:"endorsed,omitempty"` // they signed that the image is good
}

// String formats the standing for tables, such as "80  4 people".
func (s *Standing) String() string {
	switch {
	case s == nil:
		return "-"
	case s.People == 1:
		return fmt.Sprintf("%d  1 person", s.Score)
	}
	return fmt.Sprintf("%d  %d people", s.Score, s.People)
}
