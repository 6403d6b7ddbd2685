package intoto

import (
	"encoding/base64"
	"strings"
	"testing"
)

const testLimit = 1 << 10

func checkScan(t *testing.T, name, text string, want int, fails bool) {
	t.Helper()
	all, err := Scan(strings.NewReader(text), testLimit)
	if len(all) != want || (err != nil) != fails {
		t.Errorf("%s: got %d statements and error %v", name, len(all), err)
	}
	for _, s := range all {
		if !s.IsAbout(image) || s.PredicateType == "" || s.Predicate != nil {
			t.Errorf("%s: got %+v", name, s)
		}
	}
}

func TestScan(t *testing.T) {
	t.Parallel()
	for _, tt := range files {
		checkScan(t, tt.name, tt.text, tt.want, tt.fails)
	}
	filler := strings.Repeat(`}\",\\`, testLimit)
	large := `{"predicate":{"a":["` + filler + `"]},` + statement[1:]
	checkScan(t, "subject after a large predicate", large, 1, false)
	checkScan(t, "after other objects", "{}\n"+`{"a":"`+filler+`"}`+envelope, 1, false)
	checkScan(t, "large envelope", envelopeOf(large, base64.StdEncoding), 0, true)
	checkScan(t, "truncated statement", large[:len(large)-3], 0, true)
	checkScan(t, "large bare predicate", `{"payload":"`+filler+`"}`, 0, false)
	checkScan(t, "predicate that quotes a statement", `{"a":`+large+`}`, 0, false)
	checkScan(t, "text with a brace", `{\rtf1 `+filler, 0, false)
}

func FuzzScan(f *testing.F) {
	for _, tt := range files {
		f.Add(tt.text)
	}
	f.Fuzz(func(t *testing.T, file string) {
		if all, err := Scan(strings.NewReader(file), testLimit); err != nil && all != nil {
			t.Errorf("got %d statements despite %v", len(all), err)
		}
	})
}
