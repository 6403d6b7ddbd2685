package forward

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestLongErrorsStayValidUTF8(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"", "x"} {
		long := prefix + strings.Repeat("é", 10_000)
		var ep endpoint
		ep.recordFailure(errors.New(long))
		_, reason := parseRejected([]byte(`{"partialSuccess":{"errorMessage":"` + long + `"}}`))
		for _, got := range []string{ep.counters.LastError, reason} {
			if got == "" || got == long || !utf8.ValidString(got) {
				t.Errorf("got %q, want a valid prefix of the message", got)
			}
		}
	}
}
