package members

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

func sample(t testing.TB) Invitation {
	t.Helper()
	i, err := NewNetwork("acme", "bob")
	if err != nil {
		t.Fatal(err)
	}
	i.Founder, i.Until = ledger.AuthorIDOf([]byte("alice")), time.Unix(1_800_000_000, 0).UTC()
	i.At = []string{"/dns/hub.acme.example/tcp/4747", "/ip6/2001:db8::1/udp/4750/quic-v1/p2p/12D3KooWQz1QZUtTR3kA2TJYjwT9r14uRs6AQm3kSTCXdnshJ34K"}
	return i
}

func wrapped(line string, width int, between string) string {
	var parts []string
	for ; len(line) > width; line = line[width:] {
		parts = append(parts, line[:width])
	}
	return strings.Join(append(parts, line), between)
}

func TestParseMangledInvitations(t *testing.T) {
	t.Parallel()
	line := sample(t).Encode()
	for name, text := range map[string]string{
		"plain":          line + "\n",
		"quoted":         `"` + line + `"`,
		"curly quotes":   "\u201c" + line + "\u201d.",
		"in a chat":      "`" + line + "`",
		"capitalised":    "D" + line[1:],
		"wrapped":        wrapped(line, 72, "\r\n"),
		"in a reply":     "Hi Bob, for dockchain: paste this?\n\n> " + wrapped(line, 60, "\n> ") + "\n\nbest, Alice",
		"soft hyphens":   wrapped(line, 20, "\u00ad\u200b"),
		"in HTML":        `<a href="` + strings.ReplaceAll(line, "&", "&amp;") + `">` + strings.ReplaceAll(line, "&", "&amp;") + "</a>",
		"shell's escape": strings.NewReplacer("&", `\&`, "?", `\?`).Replace(line),
	} {
		if got, err := Parse(text); err != nil || got.Encode() != line {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Parse(line + "\n" + sample(t).Encode()); err == nil || !strings.Contains(err.Error(), "several") {
		t.Errorf("two invitations: %v", err)
	}
}

// Every truncated or altered invitation is rejected, and no error contains a secret.
func TestDamagedInvitations(t *testing.T) {
	t.Parallel()
	i := sample(t)
	line, r := i.Encode(), rand.New(rand.NewPCG(46, 1))
	secret := secretEncoding().EncodeToString(i.secret)[:12]
	for at := range len(line) {
		other := string(rune('2' + (int(line[at])+1+r.IntN(3))%6))
		for _, text := range []string{line[:at], line[:at] + line[at+1:], line[:at] + other + line[at+1:]} {
			if _, err := Parse(text); text != line && (!errors.Is(err, api.ErrBadInvitation) || strings.Contains(err.Error(), secret)) {
				t.Fatalf("damaged at %d: %v", at, err)
			}
		}
	}
	if shown := fmt.Sprintf("%v %+v %#v %s %x",
		i, i, &i, i, i); strings.Count(shown, "the invitation of bob to acme") != 5 {
		t.Errorf("printed, it is %s", shown)
	}
}

func FuzzInvitation(f *testing.F) {
	body, _, _ := strings.Cut(sample(f).Encode(), "&sum=")
	f.Add(body)
	f.Add(body + "&later=field")
	f.Add("dockchain:a?member=b&key=&secret=")
	f.Fuzz(func(t *testing.T, body string) {
		i, err := Parse(body + "&sum=" + checksum(body))
		if err != nil {
			return
		}
		if again, err := Parse(i.Encode()); err != nil || again.Encode() != i.Encode() || !again.IsSameNetwork(i) || !again.IsSameKey(i) {
			t.Errorf("%q is not read again as it was: %v", body, err)
		}
	})
}
