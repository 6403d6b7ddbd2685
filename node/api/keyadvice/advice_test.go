package keyadvice

import (
	"reflect"
	"strings"
	"testing"
)

// A node with a key for CI is never sent for the author's files, or told to change the keys itself.
func TestAdviceForCIKey(t *testing.T) {
	t.Parallel()
	own, ci := reflect.ValueOf(For(false)), reflect.ValueOf(For(true))
	for i := range ci.NumField() {
		name, text := ci.Type().Field(i).Name, ci.Field(i).String()
		changesKeys := strings.Contains(text, "author recover") || strings.Contains(text, "author rotate")
		switch {
		case text == "" || own.Field(i).String() == "":
			t.Errorf("%s lacks a text", name)
		case strings.Contains(text, "author/") || strings.Contains(text, "next.key"):
			t.Errorf("%s names the author's files: %s", name, text)
		case changesKeys && !strings.Contains(text, "on the author's machine. Then run dockchain author ci-key"):
			t.Errorf("%s changes the keys, but does not say where, and what follows: %s", name, text)
		}
	}
}
