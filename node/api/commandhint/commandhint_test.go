package commandhint

import (
	"strings"
	"testing"
)

func TestInNetwork(t *testing.T) {
	t.Parallel()
	for _, marked := range []string{ // ^ is where the flag belongs
		"to release it again, run: dockchain ^publish blobs:sha256:ab --as me/app:1",
		"dockchain ^fetches stop IMAGE; dockchain restart",
		"remove images with dockchain ^rm, dockchain ^unpin or dockchain ^repo rm",
		"sudo dockchain --home /srv/a ^pin me/app:1",
		"wait (dockchain ^peers shows them)",
		"dockchain ^status shows it. A second node needs --home DIR",
		`dockchain ^endorse me/app:1 --comment "try \" dockchain fetch it"`,
		"dockchain peers --network lab --connect MULTIADDR",
		"dockchain --network lab pin NAME",
		"dockchain restore FILE --home /srv/a/networks/lab",
		"dockchain publish --help",
		"dockchain author create, then dockchain ^author show",
		"dockchain network join; dockchain ^network rm NAME",
		"/var/lib/dockchain open: dockchain opens nothing",
	} {
		text, want := strings.ReplaceAll(marked, "^", ""), strings.ReplaceAll(marked, "^", "--network acme ")
		if got := InNetwork(text, "acme"); got != want {
			t.Errorf("InNetwork(%q) = %q, want %q", text, got, want)
		}
		if got := InNetwork(text, ""); got != text {
			t.Errorf("without a network, InNetwork(%q) = %q", text, got)
		}
	}
}
