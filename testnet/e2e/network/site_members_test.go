//go:build e2e

package network

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// get asks the registry of a node from within its place.
func (n *roadNode) get(path string) ([]byte, error) {
	ctx, cancel := testnet.Deadline(n.lab.t)
	defer cancel()
	c := http.Client{Transport: &http.Transport{DialContext: n.place.DialContext, DisableKeepAlives: true}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Addresses.Registry+"/v2/"+path, nil)
	if err != nil {
		return nil, err
	}
	res, err := c.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", res.Status, b)
	}
	return b, err
}

// pull has a node pull an image, and compares all of it.
func (n *roadNode) pull(name, tag string, l *testnet.Layout) {
	n.lab.t.Helper()
	b, err := n.get(name + "/manifests/" + tag)
	if err != nil || digest.FromBytes(b) != l.Root.Digest {
		n.lab.t.Fatalf("the manifest is %.100q: %v", b, err)
	}
	for d := range l.Blobs {
		if d == l.Root.Digest {
			continue
		}
		if b, err := n.get(name + "/blobs/" + d.String()); err != nil || digest.FromBytes(b) != d {
			n.lab.t.Errorf("%s has %d bytes: %v", d, len(b), err)
		}
	}
}

func (n *roadNode) awaitSite(what string, is func(*api.SiteStatus) bool) {
	n.lab.t.Helper()
	testnet.AwaitNil(n.lab.t, what, func() error {
		s, err := n.Status(n.lab.t.Context())
		if err == nil && (s.Site == nil || !is(s.Site)) {
			err = fmt.Errorf("its site is %+v", s.Site)
		}
		return err
	})
}

// Site members on different networks meet through a non-member and share registry downloads. Nodes without the right
// secret get nothing.
func TestSiteMembers(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	outside, err := lab.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	o := fixture.NewOrigin(t)
	l := testnet.Image{Seed: 95, Layers: []int64{1 << 20, 70_000}}.Lay(t)
	o.Push(l, "1.0")
	host := outside.Addr.String()
	listener, err := outside.Listen(host + ":80")
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{Handler: o.Server.Config.Handler}
	go func() {
		if err := srv.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			t.Errorf("the registry ended: %v", err)
		}
	}()
	t.Cleanup(func() { _ = srv.Close() })
	file := func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	config := file("config.toml", fmt.Sprintf("[upstream]\ninsecure = [%q]\n", host))
	secret, other := file("secret", "correct horse battery staple\r\n"), file("other", "wrong horse battery staple\n")

	hub := lab.public(netns.Link{})
	join := func(args ...string) *roadNode {
		return lab.public(netns.Link{}, append(args, "--config", config, "--bootstrap", hub.place.Addr.String())...)
	}
	first := join("--site", "office", "--site-secret", secret)
	second := join("--site", "Office", "--site-secret", secret)
	strangers := []*roadNode{join("--site", "office", "--site-secret", other), join()}
	for _, n := range []*roadNode{first, second} {
		n.awaitSite("the members to meet", func(s *api.SiteStatus) bool { return s.Members == 1 && s.Neighbours == 1 })
	}

	name, layer := host+"/org/app", o.BlobPath(fixture.LargestBlob(l))
	first.pull(name, "1.0", l)
	asked := o.Count("GET", layer)
	if second.pull(name, "1.0", l); asked == 0 || o.Count("GET", layer) != asked {
		t.Errorf("the registry was asked for a layer %d times by one member, and %d by both", asked, o.Count("GET", layer))
	}
	for i, s := range strangers {
		asked := o.Count("GET", layer)
		if s.pull(name, "1.0", l); o.Count("GET", layer) == asked {
			t.Errorf("stranger %d has a layer from others", i+1)
		}
		s.awaitSite("a stranger to be none of them", func(s *api.SiteStatus) bool { return s.Members == 0 && s.Neighbours == 0 })
	}
	hub.awaitSite("the node between them to be none of them", func(s *api.SiteStatus) bool { return s.Members == 0 && s.Neighbours == 0 })
}
