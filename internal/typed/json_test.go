package typed

import (
	"encoding/json"
	"errors"
	"reflect"
	"testing"
)

func TestJSON(t *testing.T) {
	t.Parallel()
	const want = `{"b":"— é <\"\\>\n","a":[1.50,{},"\u0001"]}`
	for _, given := range []string{
		want, want + "\r\n", "\ufeff" + want,
		"{\r\n  \"b\" : \"\\u2014 \\u00e9 \\u003c\\\"\\\\\\u003e\\n\",\r\n\t\"a\": [ 1.50, { }, \"\\u0001\" ]\r\n}\r\n",
	} {
		if got, err := JSON([]byte(given)); err != nil || string(got) != want {
			t.Errorf("%q: %s, %v", given, got, err)
		}
	}
	for _, given := range []string{"", "{", `{"a":1} x`, `"`} {
		if got, err := JSON([]byte(given)); !errors.Is(err, ErrNotText) {
			t.Errorf("%q: %s, %v", given, got, err)
		}
	}
}

func TestMembers(t *testing.T) {
	t.Parallel()
	names := []string{"b", "a"}
	for given, want := range map[string]string{
		`{"a":[{"a":1,"b":"é"}],"c":0,"b":{}}`: `{"b":{},"a":[{"b":"é","a":1}],"c":0}`,
		`{"a":1,"b":2`:                         `{"a":1,"b":2`, `"a"`: `"a"`, `{}x`: `{}x`, ``: ``, `[]`: `[]`,
	} {
		if got := Members([]byte(given), names); string(got) != want {
			t.Errorf("%s became %s, want %s", given, got, want)
		}
	}
}

func FuzzJSON(f *testing.F) {
	for _, seed := range []string{`{"a":"\ud83d\ude00\/"}`, `"\\"`, `[1e5, "\t"]`, `"\ud800"`, "\"\u2028\""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := JSON(b)
		if err != nil {
			return
		}
		var before, after any
		text, err := Saved(b)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(text, &before); err != nil {
			return // a number out of range
		}
		if err := json.Unmarshal(Members(got, []string{"b", "a"}), &after); err != nil || !reflect.DeepEqual(before, after) {
			t.Errorf("%q became %q, %v", b, got, err)
		}
	})
}
