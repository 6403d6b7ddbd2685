//go:build e2e

package browser_test

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// The page of a released, revoked or shared image links to its other tags, highest version first.
func TestOtherTags(t *testing.T) {
	s := newScene(t)
	img := testnet.Image{Seed: 510, Layers: []int64{100}}
	s.reader.AwaitSearch("kit-web", s.bob.Publish("kit-web:1.10", img).Digest)
	s.reader.AwaitSearch("kit-bad", s.dalia.Publish("kit-bad:2", img).Digest)
	s.revoke(t, "it leaks keys")
	next := strings.TrimSuffix(s.shared, "1.0") + "1.1"
	push(t, img.Lay(t), next)
	shared, err := s.bob.Primary().Sharer.Share(t.Context(), api.ShareRequest{Name: next}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.reader.AwaitSearch("kit-shared", shared.Digest)

	b := openImages(t, browser(t, phone), phone, link(t, s.reader))
	b.says("saved today")
	wantTags := func(ref, want string) {
		t.Helper()
		b.holds(ref, `document.querySelector(".verdict") && document.querySelector("h1").textContent === `+quote(ref))
		if got := has[string](b, `[...document.querySelectorAll(".tag")].map(e => e.text).join()`); got != want {
			t.Errorf("other tags of %s: %q, want %q", ref, got, want)
		}
	}
	for _, tt := range []struct{ ref, want string }{
		{s.shared, "1.1"},
		{"dalia/kit-bad:1", "2"},
		{"dalia/kit-bad:2", ""},
		{"bob/kit-web:1.4", "1.10,1.5"},
	} {
		has[string](b, `location.hash = "#/image/" + encodeURIComponent(`+quote(tt.ref)+`)`)
		wantTags(tt.ref, tt.want)
	}
	b.press("1.10")
	wantTags("bob/kit-web:1.10", "1.5,1.4")
	b.press("All tags")
	b.says("3 results")
}
