package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

type detailerFunc func(names []string) ([]api.CacheDetails, error)

func (f detailerFunc) CacheDetails(_ context.Context, names []string) ([]api.CacheDetails, error) {
	return f(names)
}

func heldBy(names ...string) *api.Cached {
	c := &api.Cached{Repository: "quay.io/org/app", Complete: true, Private: true}
	for _, name := range names {
		c.Members = append(c.Members, api.CacheHolder{Name: name})
	}
	return c
}

func TestAddCacheDetails(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name        string
		onTerminal  bool
		err         error
		asked, note string
		signatures  int
	}{
		{name: "a script"},
		{"a terminal", true, nil, "quay.io/org/app@d", "2 members did not answer, and may have these images too\n", 1},
		{"a failure", true, errors.New("gone"), "quay.io/org/app@d", "members and signatures are left out: gone\n", 0},
	} {
		var notes bytes.Buffer
		u, list, asked := newUI(nil, &notes), []*api.Cached{nil, heldBy()}, ""
		u.forceTTY = tt.onTerminal
		node := detailerFunc(func(names []string) ([]api.CacheDetails, error) {
			asked = strings.Join(names, " ")
			return []api.CacheDetails{{Signatures: 1, MembersUnknown: 2}}, tt.err
		})
		addCacheDetails(t.Context(), u, node, list, func(c *api.Cached) (string, *api.Cached) { return "d", c })
		if asked != tt.asked || notes.String() != tt.note || list[1].Signatures != tt.signatures {
			t.Errorf("%s: asked for %q, noted %q, got %+v", tt.name, asked, &notes, list[1])
		}
	}
}

func TestListsNameMembers(t *testing.T) {
	t.Parallel()
	const name = "quay.io/org/app:1"
	u := newUI(nil, nil)
	u.forceTTY = true
	for want, c := range map[string]*api.Cached{
		"2: ci-1, ci-2":       heldBy("ci-1", "ci-2"),
		"5: ci-1, ci-2, ci-3": heldBy("ci-1", "ci-2", "ci-3", "ci-4", "ci-5"),
		"2: ip-10-0-12-134":   heldBy("ip-10-0-12-134.ec2.internal", "ci-2"),
	} {
		for _, v := range []view{
			localImagesView(u, api.ImagesHere{Images: []api.ImageHere{{Ref: "me/app:1"}, {Ref: name, Cached: c}}}, false),
			pinListView(u, api.Pins{Pins: []api.Pin{{Ref: "me/app:1"}, {Ref: name, Cached: c}}}, u.now()),
			searchView(u, []api.Found{{Ref: "me/app:1"}, {Ref: name, Cached: c}}),
		} {
			wantPhrases(t, u.writeFitted(v, 80, false), want, "private")
		}
	}
}

func TestImageOnlyHereFitsEightyColumns(t *testing.T) {
	t.Parallel()
	u := newUI(nil, io.Discard)
	u.forceTTY = true
	const digest = "sha256:9cac101da05d"
	only := api.ImageHere{
		Ref: "me/app:1.0", Size: 1140, Kind: "published", OnlyHere: true,
		Used: time.Now().Add(-25 * time.Minute), Digest: digest + strings.Repeat("0", 52),
	}
	v := localImagesView(u, api.ImagesHere{Images: []api.ImageHere{only}}, false)
	if table := u.newTable(v, 80).render(false); !strings.Contains(table, digest) || !strings.Contains(table, "only here") {
		t.Errorf("80 columns lack the mark or the whole short digest:\n%s", table)
	}
}
