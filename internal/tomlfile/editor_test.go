package tomlfile

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
)

var edits = []struct {
	name, text, path string
	value            any // nil deletes
	want             string
}{
	{"empty file", "", "a", true, "a = true\n"},
	{"only comments", "# c", "a", int64(1), "# c\na = 1\n"},
	{"spacing", " a  =  '#'   # c\nb = 2\n", "a", "x", " a  =  \"x\"   # c\nb = 2\n"},
	{"after siblings", "b = 2\n\n[t]\n", "a", true, "b = 2\na = true\n\n[t]\n"},
	{"before tables", "# file\n\n# t\n[t]\n", "a", true, "# file\n\na = true\n\n# t\n[t]\n"},
	{"new table", "a = 1\n", "t x.y", true, "a = 1\n\n[t]\n\"x.y\" = true\n"},
	{"old table", "[t]\n[[t.s]]\na = 1\n", "t a", true, "[t]\na = true\n[[t.s]]\na = 1\n"},
	{"dotted", "t.b = 1\nc = 1\n", "t a", true, "t.b = 1\nt.a = true\nc = 1\n"},
	{"inline", "t = {z = 1, u = {}} # c\n", "t u a", true, "t = { z = 1, u = { a = true } } # c\n"},
	{"long list", "a = [\n 'x', # c\n] # d\n", "a", []string{"y", "z"}, "# c\na = [\"y\", \"z\"] # d\n"},
	{"key in a string", "s = '''\na = 1\n'''\n", "a", true, "s = '''\na = 1\n'''\na = true\n"},
	{"after an array", "[[s]]\n[t]\na = 5\n", "t a", true, "[[s]]\n[t]\na = true\n"},
	{"escapes", "", "a", "\"\\\n\x7f&é", `a = "\"\\\n\u007f&é"` + "\n"},
	{"delete", "# c\na = 1 # d\nb = 2\n", "a", nil, "# c\n# d\nb = 2\n"},
	{"delete a table", "[t] # c\na = 1\n[u]\n", "t", nil, "# c\n[u]\n"},
	{"delete inline", "t = { a = 1 }\n", "t a", nil, "t = {}\n"},
	{"delete in an array", "[[s]]\na = 1\nb = 2\n[[s]]\na = 3\n", "s a", nil, "[[s]]\nb = 2\n[[s]]\n"},
	{"delete nothing", "b = 2", "a", nil, "b = 2"},
}

func setOrDelete(text, path string, value any) (string, error) {
	if value == nil {
		return Delete(text, strings.Split(path, " "))
	}
	return Set(text, strings.Split(path, " "), value)
}

func TestEdit(t *testing.T) {
	t.Parallel()
	for _, tt := range edits {
		if got, err := setOrDelete(tt.text, tt.path, tt.value); err != nil || got != tt.want {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
	for _, text := range []string{"t = 1\n", "[[t]]\na = 1\n", "[t.a]\nb = 1\n"} {
		if got, err := Set(text, []string{"t", "a"}, true); !errors.Is(err, ErrConflict) {
			t.Errorf("%q: got %q, %v; want a conflict", text, got, err)
		}
	}
}

// Any sequence of edits has the same effect on a file as on a map, and keeps the comment.
func TestEditsMatchAMap(t *testing.T) {
	t.Parallel()
	paths := []string{"a", "b", "t a", "t b", "t m x.y", "t m z", "u a"}
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		text := []string{"", "[t]", "t = {}", "t.a = 1", "[t.m]", "[t]\nm = {}", "t.m.z = 1", "a = '5MB'"}[seed%8] + " # keep\n"
		want, _ := leaves(text)
		for i := range int64(20) {
			path, value := paths[r.IntN(len(paths))], any(i)
			key := FormatKey(strings.Fields(path))
			if want[key] = fmt.Sprint(i); r.IntN(3) == 0 {
				value = nil
				delete(want, key)
			}
			next, err := setOrDelete(text, path, value)
			if got, _ := leaves(next); err != nil || !maps.Equal(got, want) || strings.Count(next, "# keep") != 1 {
				t.Fatalf("%s = %v in %q: got %q, %v", key, value, text, next, err)
			}
			text = next
		}
	}
}

func FuzzSet(f *testing.F) {
	for _, tt := range edits {
		f.Add(tt.text, tt.path, "value")
	}
	f.Fuzz(func(t *testing.T, text, path, value string) {
		key := FormatKey(strings.Split(path, " "))
		text, err := setOrDelete(text, path, value)
		if err != nil {
			return
		}
		if got, err := leaves(text); err != nil || got[key] != fmt.Sprintf("%q", value) {
			t.Fatalf("%s is %s in %q: %v", key, got[key], text, err)
		}
		text, _ = setOrDelete(text, path, nil)
		if got, err := leaves(text); err != nil || got[key] != "" {
			t.Fatalf("%s is still in %q: %v", key, text, err)
		}
	})
}
