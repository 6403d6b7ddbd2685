package typed

import (
	"bytes"
	"encoding/json"
	"slices"
)

// maxMembersDepth is the nesting depth up to which Members reorders objects. No canonical format nests deeper.
const maxMembersDepth = 16

// Members reorders the members of every object in the compact JSON b to follow names, undoing a formatter's sorting.
// Unlisted members come last. Invalid JSON is returned unchanged.
func Members(b []byte, names []string) []byte { return orderMembers(b, names, maxMembersDepth) }

func orderMembers(b []byte, names []string, depth int) []byte {
	d := json.NewDecoder(bytes.NewReader(b))
	begin, err := d.Token()
	if depth == 0 || err != nil || (begin != json.Delim('{') && begin != json.Delim('[')) {
		return b
	}
	type member struct {
		rank      int
		key, text []byte
	}
	var members []member
	for d.More() {
		m := member{}
		if begin == json.Delim('{') {
			key, err := d.Token()
			name, ok := key.(string)
			if err != nil || !ok {
				return b
			}
			if m.rank = slices.Index(names, name); m.rank < 0 {
				m.rank = len(names)
			}
			m.key = append(appendString(nil, name), ':')
		}
		var value json.RawMessage
		if d.Decode(&value) != nil {
			return b
		}
		m.text = orderMembers(value, names, depth-1)
		members = append(members, m)
	}
	if _, err := d.Token(); err != nil || d.InputOffset() != int64(len(b)) {
		return b
	}
	slices.SortStableFunc(members, func(x, y member) int { return x.rank - y.rank })
	out := make([]byte, 0, len(b))
	for i, m := range members {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(append(out, m.key...), m.text...)
	}
	if begin == json.Delim('{') {
		return append(append([]byte("{"), out...), '}')
	}
	return append(append([]byte("["), out...), ']')
}
