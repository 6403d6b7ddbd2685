package main

import (
	"errors"
	"testing"
)

func TestSpellingsOfOnePlatform(t *testing.T) {
	t.Parallel()
	for second, want := range map[string]bool{"linux/arm64": false, "aarch64": false, "linux/amd64": true} {
		var v platformFlag
		if err := errors.Join(v.Set("linux/arm64/v8"), v.Set(second)); err != nil || v.dropsSome() != want {
			t.Errorf("%s is another platform: %v, %v", second, !want, err)
		}
	}
}
