package strictjson

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func nested(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }

var samples = []struct {
	text                   string
	checks, unmarshals     bool
	hasDuplicateInSomeCase bool
}{
	{`{"a":{"a":1},"b":[{"a":1},{"a":1e999}]} `, true, true, false},
	{nested(maxDepth), true, true, false},
	{`{"Labels":{"maintainer":"a","Maintainer":"b"}}`, true, false, true},
	{`{"a":1,"a":1}`, false, false, true},
	{`[{"b":{"a":1,"\u0061":2}}]`, false, false, true},
	{nested(maxDepth + 1), false, false, false},
	{`{} {}`, false, false, false},
	{`{}]`, false, false, false},
	{`{"a":[`, false, false, false},
	{``, false, false, false},
}

func TestCheckAndUnmarshal(t *testing.T) {
	t.Parallel()
	for _, c := range samples {
		if err := Check([]byte(c.text)); (err == nil) != c.checks {
			t.Errorf("Check(%s) = %v, want success: %t", c.text, err, c.checks)
		}
		err := Unmarshal([]byte(c.text), new(json.RawMessage))
		if (err == nil) != c.unmarshals || errors.Is(err, ErrDuplicateKey) != c.hasDuplicateInSomeCase {
			t.Errorf("Unmarshal(%s) = %v, want success: %t", c.text, err, c.unmarshals)
		}
	}
}

// Check accepts only valid JSON, and all that Unmarshal accepts.
func FuzzCheck(f *testing.F) {
	for _, c := range samples {
		f.Add([]byte(c.text))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		err := Check(b)
		if err == nil && !json.Valid(b) {
			t.Errorf("Check(%q) accepts invalid JSON", b)
		}
		if err != nil && Unmarshal(b, new(json.RawMessage)) == nil {
			t.Errorf("Check(%q) = %v, but Unmarshal accepts it", b, err)
		}
	})
}
