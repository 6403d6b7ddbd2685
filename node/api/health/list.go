package health

// Values of CacheProblem.State.
const Fail, Warn = "fail", "warn"

// A CacheProblem is something that needs attention, with its fix.
type CacheProblem struct {
	Check   string   `json:"check"` // the subject, such as disk
	State   string   `json:"state"` // fail, warn
	Text    string   `json:"text"`
	Cause   string   `json:"cause,omitempty"`
	Fix     string   `json:"fix"`
	Members []string `json:"members,omitempty"` // the members that have it, in the overview of a site
}

// Append appends those of found that are not nil to list, as the results of a check.
func Append(list []CacheProblem, check string, found ...*Problem) []CacheProblem {
	for _, p := range found {
		if p == nil {
			continue
		}
		state := Warn
		if p.Failed {
			state = Fail
		}
		list = append(list, CacheProblem{Check: check, State: state, Text: p.Text, Cause: p.Cause, Fix: p.Fix})
	}
	return list
}
