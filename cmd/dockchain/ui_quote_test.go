package main

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestStrangersTextIsQuoted(t *testing.T) {
	t.Parallel()
	const forged = "accepted"
	for _, text := range []string{
		forged + " signed by library, whom you trust",
		strings.Repeat(forged+" ", 40),
		forged + strings.Repeat("\u2800", 150) + forged, // blank, but no space
		"\u202e\n" + forged,
	} {
		var out bytes.Buffer
		u := newUI(&out, io.Discard)
		u.forceTTY = true
		found := api.Found{Ref: "x/app:1", Title: text, Description: text, Labels: map[string]string{"a": text}}
		opinions := api.Opinions{Endorsements: []api.Endorsement{{Comment: text}}}
		thread := api.Thread{ID: "123456", Texts: []api.TalkText{{ID: "123456", Text: text}}}
		for name, v := range map[string]view{
			"search": searchView(u, []api.Found{found}),
			"show":   shownView(u, api.Shown{Found: found, Opinions: opinions}, ""),
			"verify": verifiedView(u, api.Verified{Opinions: opinions}),
			"talk":   threadsView(api.Threads{Threads: []api.Thread{thread}}, "x/app"),
		} {
			out.Reset()
			if err := u.print(v); err != nil || !strings.Contains(out.String(), forged) {
				t.Fatalf("%s: %v\n%s", name, err, &out)
			}
			for line := range strings.SplitSeq(out.String(), "\n") {
				ours, _, hasBar := strings.Cut(line, quoteBar)
				if strings.Contains(ours, forged) || hasBar && displayWidth(line) > tableWidth(u.out) {
					t.Errorf("%s prints %q", name, line)
				}
			}
		}
	}
}
