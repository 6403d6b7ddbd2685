package bykind

import (
	"strings"
	"testing"
)

func TestTrim(t *testing.T) {
	for _, tt := range []struct {
		all   string
		limit int64
		want  string
	}{
		{"", 0, ""},
		{"a1 b1", 0, ""},
		{"a1 b1", 4, "a1 b1"},
		{"a1 b1 b2 b3", 6, "a1 b2 b3"},
		{"a1 b1 c1", 4, "b1 c1"},
		{"a1 a2 b12345", 8, "a1 a2"},
	} {
		got := Trim(strings.Fields(tt.all), tt.limit, func(s string) (string, int64) { return s[:1], int64(len(s)) })
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%q within %d: got %q, want %q", tt.all, tt.limit, got, tt.want)
		}
	}
}
