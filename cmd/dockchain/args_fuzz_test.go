package main

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func FuzzParseTime(f *testing.F) {
	for _, text := range []string{"2026-12-21", "2026-12-21 14:00", "1798000000.5", "Yesterday", "24h ago", "-1h"} {
		f.Add(text)
	}
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		got, err := parseTime(text, now)
		if got = got.UTC(); err != nil || got.Year() < 0 || got.Year() > 9999 {
			return
		}
		if again, err := parseTime(got.Format(time.RFC3339Nano), now); err != nil || !again.Equal(got) {
			t.Errorf("%q is %v, which is parsed as %v (%v)", text, got, again, err)
		}
	})
}

func FuzzParseArguments(f *testing.F) {
	for _, text := range []string{"0", " 2 ", "-1", "9223372036854775808", "http://node:5000/", "[::1]", "a/b", ":"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := parseSignatureCount(text); err == nil && n < 1 {
			t.Errorf("%q requires %d signatures", text, n)
		}
		if n, err := parseEntryNumber(&cobra.Command{}, text); err == nil && n > math.MaxInt64 {
			t.Errorf("%q is entry %d", text, n)
		}
		host, port, err := parseRemoteAddress(text)
		if err == nil && (host == "" || port == "" || strings.Contains(host, "/")) {
			t.Errorf("%q is host %q and port %q", text, host, port)
		}
	})
}

func FuzzReadStdin(f *testing.F) {
	for _, text := range []string{"", "# App\r\n", "\xff\xfeh\x00i\x00", "caf\xe9", "dockchain:acme?member=bob"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, input string) {
		text, err := readReadme(strings.NewReader(input), "-", "app:1")
		if err == nil && (text == "" || len(text) > maxReadmeSize || !utf8.ValidString(text)) {
			t.Errorf("%q is the README %q", input, text)
		}
		cmd := &cobra.Command{}
		cmd.SetIn(strings.NewReader(input))
		if text, err := readTextArg(cmd, "-"); err == nil && !utf8.ValidString(text) {
			t.Errorf("%q is the question %q", input, text)
		}
		_, err = (&global{env: noEnv}).readInvitation(strings.NewReader(input), nil)
		if err != nil && !errors.Is(err, api.ErrBadInvitation) {
			t.Errorf("%q as an invitation: %v", input, err)
		}
	})
}
