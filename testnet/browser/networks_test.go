//go:build e2e

package browser_test

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// The page shows each network separately, with its prefixed images and its members.
func TestNetworks(t *testing.T) {
	testenv.Program(t, "chromium")
	n := testnet.New(t, 1).Start().Node(0)
	c := api.NewLocalClient(n.Handler())
	n.Publish("open:1", testnet.Image{Seed: 460, Layers: []int64{1000}})
	_, err := c.AddNetwork(t.Context(), api.NetworkRequest{Name: "acme", Member: "alice"})
	if err == nil {
		_, err = c.Invite(t.Context(), "acme", api.InviteRequest{Name: "ci", ReadOnly: true})
	}
	if err == nil {
		_, err = c.In("acme").Publish(t.Context(), api.PublishRequest{Source: "oci:" + testnet.Image{Seed: 461, Layers: []int64{1000}}.Lay(t).Dir, As: "me/inner:1"}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	openImages(t, browser(t, phone), phone, link(t, n)+"&network=acme").says("inner:1")
	b := openImages(t, browser(t, phone), phone, link(t, n))
	b.says("open:1")
	const selected = `document.querySelector("header select").selectedOptions[0].text`
	b.holds("the open network", selected+` === "public · open to anyone"`)
	has[bool](b, `(s => !!s && (s.value = "acme", s.dispatchEvent(new Event("change")), true))(document.querySelector("header select"))`)
	b.says("Is it working?")
	b.press("Images")
	b.says("inner:1")
	b.holds("the private network", selected+` === "acme · members only"`)
	if text := has[string](b, `document.body.innerText`); strings.Contains(text, "open:1") {
		t.Errorf("acme shows an image of the public network:\n%s", text)
	}
	has[bool](b, `(location.hash = "#/image/me%2Finner%3A1", true)`)
	b.says("/acme/me/inner:1")
	has[bool](b, `(location.hash = "#/peers", true)`)
	b.says("Members of acme")
	b.says("This node is a member, as alice.")
	status, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b.holds("a command for this node", `[...document.querySelectorAll("code")].some(c => c.textContent.endsWith(`+
		quote("--network acme --home "+status.Home)+`))`)
	b.checkAppearance("members")
	b.resize(desk)
	b.checkAppearance("members")
	b.press("Sign out")
	b.holds("the switch to disappear", `!document.querySelector("header select")`)
}
