package released_test

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// sealedDocument describes an attestation that only some people can read.
type sealedDocument struct {
	Reader string // the data directory that has a key for it
	Author string // the reader's name for its author
	Entry  uint64
	Has    string // a part of its text
}

// privateNetwork describes two members of a private network.
type privateNetwork struct {
	Network         string
	Founder, Member string            // their data directories
	Members         []string          // their names
	Q               map[string]string // the member's images: digests by name
}

// checkTalk checks that the node has the thread, with the question of b and the answer of a.
func checkTalk(t *testing.T, c *api.Client, want expected) {
	t.Helper()
	if want.Talk.Thread == "" {
		return
	}
	list, err := c.Threads(t.Context(), api.TalkRequest{Thread: want.Talk.Thread})
	if err != nil || len(list.Threads) != 1 {
		t.Errorf("thread %s: got %+v, %v", want.Talk.Thread, list, err)
		return
	}
	var got []string
	for _, text := range list.Threads[0].Texts {
		got = append(got, text.Author, text.Text)
	}
	if texts := []string{want.Other, want.Talk.Question, want.Author, want.Talk.Answer}; !slices.Equal(got, texts) {
		t.Errorf("thread %s has %q, want %q", want.Talk.Thread, got, texts)
	}
}

func checkSealed(t *testing.T, c *api.Client, want sealedDocument) {
	t.Helper()
	doc, err := c.Open(t.Context(), api.OpenRequest{Author: want.Author, Entry: want.Entry})
	if err != nil || !strings.Contains(string(doc.Predicate), want.Has) {
		t.Errorf("entry %d of %s opens as %s, %v, want %q in it", want.Entry, want.Author, doc.Predicate, err, want.Has)
	}
}

// checkBlocked checks that exactly the named images are blocked, and that the registry refuses them.
func checkBlocked(t *testing.T, n *running, c *api.Client, names []string) {
	t.Helper()
	blocks, err := c.Blocks(t.Context())
	var got []string
	for _, b := range blocks {
		got = append(got, b.Name)
	}
	if err != nil || !slices.Equal(got, names) {
		t.Errorf("the blocks are %q, %v, want %q", got, err, names)
	}
	for _, name := range names {
		repo, tag, _ := strings.Cut(name, ":")
		status, b := n.ask(t, http.MethodGet, "/v2/"+repo+"/manifests/"+tag, "")
		if status != http.StatusForbidden || !strings.Contains(string(b), "block") {
			t.Errorf("%s is blocked, but a pull gets status %d: %s", name, status, b)
		}
	}
}

// checkPrivate checks that both nodes are still members, that the member has its images without
// the founder's help, and that the two can connect.
func checkPrivate(t *testing.T, dir string, want expected) {
	t.Helper()
	private := want.Private
	member := start(t, filepath.Join(dir, private.Member))
	defer member.stop()
	c := checkMember(t, member, private, "publish")
	for name, digest := range private.Q {
		checkPull(t, member, name, digest)
		if v, err := c.Verify(t.Context(), name, nil); err != nil || !v.Verdict.Accepted || v.Digest != digest {
			t.Errorf("verifying %s: %+v, %v, want %s", name, v, err, digest)
		}
	}
	founder := start(t, filepath.Join(dir, private.Founder))
	defer founder.stop()
	checkMember(t, founder, private, "invite")
	if err := c.Connect(t.Context(), founder.Addresses().Peer[0]); err != nil {
		t.Errorf("connecting the member to the founder: %v", err)
	}
}

// checkMember checks a node's membership, its right, and its list of members. It returns a client of the node.
func checkMember(t *testing.T, n *running, want privateNetwork, may string) *api.Client {
	t.Helper()
	c := api.NewTCPClient(n.Addresses().API, n.token)
	t.Cleanup(func() { _ = c.Close() })
	networks, err := c.Networks(t.Context())
	if err != nil || len(networks) != 1 {
		t.Fatalf("the networks are %+v, %v, want one", networks, err)
	}
	if got := networks[0]; got.Name != want.Network || !got.Private || got.State != "member" || got.May != may {
		t.Errorf("the network is %+v, want a member of %s that may %s", got, want.Network, may)
	}
	members, err := c.Members(t.Context(), want.Network)
	var names []string
	for _, m := range members {
		if m.State == "member" {
			names = append(names, m.Name)
		}
	}
	if err != nil || !slices.Equal(names, want.Members) {
		t.Errorf("the members are %+v, %v, want %q", members, err, want.Members)
	}
	return c
}
