package rawjson

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"unicode/utf8"
)

// A Value has the members, elements and text that encoding/json finds.
func FuzzValue(f *testing.F) {
	for _, seed := range []string{
		``, `{`, `[1,]`, `{} {}`, ` null `, `-1.5e3`, `{}`, `[ ]`, `""`, `"a\"\\\u00e9"`,
		`{"key":1,"KEY":[2]}`, `{"\u006bey":null}`, `{"a":{"key":1},"b":"key","c":"}\\"}`,
		"\n{ \"key\" :\ttrue\r\n}\n", `[1 , "]\"[" ,{"a":["}"]},[[]],null,false]`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		v := Parse(document)
		if isValid := json.Valid(document); isValid != (v != nil) {
			t.Fatalf("Parse(%q) = %q, but json.Valid returns %v", document, v, isValid)
		}
		// A document of another type leaves these empty.
		var object struct{ Key json.RawMessage }
		var array []json.RawMessage
		var text string
		for _, into := range []any{&object, &array, &text} {
			_ = json.Unmarshal(document, into)
		}
		if got := v.Get("key"); !bytes.Equal(got, object.Key) {
			t.Errorf("Get(key) of %q = %q, want %q", document, got, object.Key)
		}
		isSame := func(a Value, b json.RawMessage) bool { return bytes.Equal(a, b) }
		if got := slices.Collect(v.Elements()); !slices.EqualFunc(got, array, isSame) {
			t.Errorf("Elements of %q = %q, want %q", document, got, array)
		}
		if got := v.Text(); got != text && utf8.Valid(document) {
			t.Errorf("Text of %q = %q, want %q", document, got, text)
		}
	})
}
