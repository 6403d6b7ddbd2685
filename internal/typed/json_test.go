package typed

import (
	"encoding/json"
	"strings"
	"testing"
)

// CompactJSON removes only white space between tokens.
func TestCompactJSON(t *testing.T) {
	t.Parallel()
	const want = `{"b":"— “é” <\"\\>\n","a":[1.50,{}]}`
	const indented = "{\r\n  \"b\" : " + `"— “é” <\"\\>\n"` + ",\r\n\t\"a\": [ 1.50, { } ]\r\n}\r\n"
	for _, given := range []string{want, indented} {
		if got, err := CompactJSON([]byte(given)); err != nil || string(got) != want {
			t.Errorf("CompactJSON(%q) = %s, %v; want %s", given, got, err, want)
		}
	}
}

func TestCheckJSON(t *testing.T) {
	t.Parallel()
	const curly = `line 2 has a curly quote, but JSON needs straight ones (")`
	const missing = `; a quote (") may be missing`
	for line, want := range map[string]string{
		`“a”: "b"`:  curly,
		`"a": “b”`:  curly,
		`"a": "b”`:  curly,
		`"a”: "b"`:  curly,
		`"a": "b`:   `line 2: CAUSE` + missing,
		`"a: "b"`:   `line 2: CAUSE` + missing,
		`a: "b"`:    `line 2: CAUSE` + missing,
		`"a": 'b'`:  `line 2: CAUSE` + missing,
		`"a" "“b”"`: `line 2: CAUSE`,
		`"a": 1,`:   `line 3: CAUSE`,
	} {
		text := []byte("{\n  " + line + "\n}\n")
		want = strings.Replace(want, "CAUSE", json.Unmarshal(text, new(any)).Error(), 1) // its words vary with Go's version
		if err := CheckJSON(text); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", line, err, want)
		}
	}
}

func FuzzJSON(f *testing.F) {
	for _, seed := range []string{"", "{", `{"a":1} x`, `"`, "\n", `[1e5, "\t"]`, "{\n“a”: 1}"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := CompactJSON(b)
		if (err == nil) != json.Valid(b) || (err == nil) != json.Valid(got) {
			t.Errorf("CompactJSON(%q) = %q, %v", b, got, err)
		}
	})
}
