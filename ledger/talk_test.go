package ledger

import (
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

const talker = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"

// Valid comments round-trip, and no accepted text contains a terminal escape sequence.
func FuzzTalkText(f *testing.F) {
	for _, text := range []string{"It does not start", "שלום\u200f\n\t<b>", strings.Repeat("\"", MaxTalk), strings.Repeat("\u2028", MaxTalk/3), "\x1b[2J", "\u009b", "a\u202eb", "\xff", " ", `{"text":"\u001b"}`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		written := TalkText{By: talker, Repo: talker + "/app", Text: text}
		once := written.Encode()
		got, err := DecodeTalkText(once)
		if CheckTalk(text) == nil && (err != nil || got.Text != text || string(once) == string(written.Encode())) {
			t.Errorf("%.50q is read as %.50q, or has no salt: %v", text, got.Text, err)
		}
		for _, b := range [][]byte{written.Encode(), []byte(text)} {
			if got, err := DecodeTalkText(b); err == nil && strings.ContainsAny(got.Text, "\x1b\u009b\r\x00\u202e\u2067") {
				t.Errorf("%.50q passes", got.Text)
			}
		}
	})
}

func FuzzTalkIn(f *testing.F) {
	const repo = talker + "/app"
	for _, said := range []Talk{{Repo: repo, Text: digest.FromString("x"), Size: 1, Thread: talker + "/3"}, {Repo: repo, Act: TalkElsewhere, URL: "https://example.org/issues"}} {
		if _, ok := TalkIn(said.Attest()); !ok {
			f.Fatalf("%+v is not read", said)
		}
		f.Add(said.Attest().Predicate)
	}
	f.Add(Talk{Repo: repo, Act: TalkElsewhere, URL: "javascript://example.org/%0aalert(1)"}.Attest().Predicate)
	f.Add(Talk{Repo: repo, Text: "sha256:../../peer.key", Size: 1}.Attest().Predicate)
	f.Fuzz(func(t *testing.T, b []byte) {
		said, ok := TalkIn(&Attest{Subject: TalkSubject(repo), PredicateType: TalkPredicate, Predicate: b})
		scheme, _, _ := strings.Cut(strings.ToLower(said.URL), ":")
		if ok && (said.Repo != repo || said.Act == "" && len(said.Text.Encoded()) != 64 || said.Act == TalkElsewhere && !strings.Contains(" http https mailto ", " "+scheme+" ")) {
			t.Errorf("%+v passes", said)
		}
	})
}
