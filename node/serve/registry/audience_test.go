package registry

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestPublishedPushNamesAudience(t *testing.T) {
	t.Parallel()
	for prefix, want := range map[string]string{
		"":     `299 - "this push will be published to everybody"`,
		"acme": `299 - "this push will be published to all members of the private network acme"`,
	} {
		f := newFixture(t)
		f.restart(func(c *Config) { c.Prefix = prefix })
		settings := api.RepositorySettings{PublishOnPush: new(true)}
		if _, err := f.registry.SetRepo(t.Context(), "me/app", settings); err != nil {
			t.Fatal(err)
		}
		img := makeImage(t, "layer")
		if got := f.push("me/app", "1", img).header.Get("Warning"); got != want {
			t.Errorf("Warning = %s, want %s", got, want)
		}
		if got := f.push("me/other", "1", img).header.Get("Warning"); got != "" {
			t.Errorf("a push that stays local has the warning %s", got)
		}
	}
}

func TestHintNamesPrivateNetwork(t *testing.T) {
	t.Parallel()
	for prefix, want := range map[string]string{
		"":     "push to me/NAME, and publish it with dockchain publish me/NAME",
		"acme": "push to acme/me/NAME, and publish it with dockchain --network acme publish me/NAME",
	} {
		f := newFixture(t)
		f.restart(func(c *Config) { c.Prefix = prefix })
		got := f.want(f.do("DELETE", "/v2/alice/app/manifests/1", nil), 403)
		if !strings.Contains(string(got.body), want) {
			t.Errorf("got %s, want the hint %q", got.body, want)
		}
	}
}
