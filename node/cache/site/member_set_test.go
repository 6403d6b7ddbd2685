package site

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const aSecret = "correct horse battery staple"

func TestConfig(t *testing.T) {
	t.Parallel()
	const file = "secret"
	for name, c := range map[string]struct {
		cfg  Config
		off  bool
		site string
		bad  string
	}{
		"nothing":     {},
		"off":         {cfg: Config{Name: " Off "}, off: true},
		"false":       {cfg: Config{Name: "false", SecretFile: file}, off: true},
		"no":          {cfg: Config{Name: "NO"}, off: true},
		"on":          {cfg: Config{Name: "true"}},
		"a site":      {cfg: Config{Name: " Office 2 ", SecretFile: file}, site: "office 2"},
		"no secret":   {cfg: Config{Name: "office"}, site: "office", bad: "anybody could use"},
		"no name":     {cfg: Config{SecretFile: file}, bad: "--site NAME"},
		"long":        {cfg: Config{Name: strings.Repeat("é", 64), SecretFile: file}, site: strings.Repeat("é", 64)},
		"too long":    {cfg: Config{Name: strings.Repeat("é", 65), SecretFile: file}, site: strings.Repeat("é", 65), bad: "65 characters"},
		"not a name":  {cfg: Config{Name: "a\x1bb", SecretFile: file}, site: "a\x1bb", bad: "readable"},
		"turned off":  {cfg: Config{Off: true, Name: "office"}, off: true},
		"only spaces": {cfg: Config{Name: "  "}},
	} {
		got, err := c.cfg.normalized(), c.cfg.Validate()
		if got.Off != c.off || !got.Off && got.Name != c.site {
			t.Errorf("%s: %+v is meant as %+v", name, c.cfg, got)
		}
		if c.bad == "" && err != nil || c.bad != "" && (err == nil || !strings.Contains(err.Error(), c.bad)) {
			t.Errorf("%s: %v, want %q", name, err, c.bad)
		}
	}
}

func TestReadSecret(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ text, bad string }{
		"plain":            {text: aSecret},
		"with a line end":  {text: aSecret + "\n"},
		"of Windows":       {text: "\ufeff" + aSecret + "\r\n"},
		"UTF-16":           {text: "\xff\xfe" + strings.Join(strings.Split(aSecret, ""), "\x00") + "\x00\r\x00\n\x00"},
		"with empty lines": {text: "\n" + aSecret + "  \n\n"},
		"empty":            {text: "", bad: "is empty"},
		"white":            {text: " \r\n", bad: "is empty"},
		"short":            {text: "123456789012345\n", bad: "15 characters"},
		"long":             {text: strings.Repeat("x", maxSecret+1), bad: "more than 4096 bytes"},
		"no text":          {text: strings.Repeat("\xf0\x01", 16), bad: "plain text"},
	} {
		file := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(file, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		got, err := ReadSecret(file)
		if c.bad == "" && (err != nil || string(got) != aSecret) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
		if c.bad != "" && (!errors.Is(err, api.ErrSiteSecret) || !strings.Contains(err.Error(), c.bad)) {
			t.Errorf("%s: %v, want %q", name, err, c.bad)
		}
	}
	var same []string // a letter has two encodings, by the system on which it was typed
	for _, text := range []string{"die gr\u00fcnen W\u00e4lder", "die gru\u0308nen Wa\u0308lder\n"} {
		file := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := ReadSecret(file)
		if err != nil {
			t.Fatal(err)
		}
		same = append(same, string(got))
	}
	if same[0] != same[1] {
		t.Errorf("one secret is %q", same)
	}
	if _, err := ReadSecret(filepath.Join(t.TempDir(), "missing")); !errors.Is(err, os.ErrNotExist) || !errors.Is(err, api.ErrSiteSecret) {
		t.Errorf("a missing file: %v", err)
	}
}

// A crowd is a network of sites that reach each other, in this process.
type crowd struct {
	mu    sync.Mutex
	sites map[peer.ID]*Site
	near  map[peer.ID]bool // to everybody
	named map[peer.ID]bool // by everybody
	// instead answers in the place of a peer.
	instead map[peer.ID]func(ctx context.Context, from peer.ID, req []byte) ([]byte, error)
	asked   map[peer.ID][][]byte
	// cut tells who does not reach whom, apart whose parts of the DHT know nothing of each
	// other. Nil: nobody.
	cut, apart func(a, b peer.ID) bool
	provide    []peer.ID
}

func newCrowd() *crowd {
	return &crowd{
		sites: map[peer.ID]*Site{}, near: map[peer.ID]bool{}, named: map[peer.ID]bool{}, asked: map[peer.ID][][]byte{},
		instead: map[peer.ID]func(context.Context, peer.ID, []byte) ([]byte, error){},
	}
}

// one is how a member of the crowd sees it.
type one struct {
	peerNetwork
	Network
	c  *crowd
	id peer.ID
}

func (one) IsOnline() bool { return true }

func (o one) ID() peer.ID            { return o.id }
func (o one) IsNear(p peer.ID) bool  { return o.c.near[p] }
func (o one) IsNamed(p peer.ID) bool { return o.c.named[p] }
func (o one) Connected() (all []peer.ID) {
	o.c.mu.Lock()
	defer o.c.mu.Unlock()
	for p := range o.c.sites {
		if p != o.id {
			all = append(all, p)
		}
	}
	return all
}

func (o one) Favour(peer.ID) {}

func (o one) Card(p peer.ID) []byte { return []byte(p) }

func (o one) Meet(p peer.ID, card []byte) error {
	if string(card) != string(p) {
		return errors.New("the card of another")
	}
	return nil
}

func (o one) Provide(context.Context, []byte) error {
	o.c.mu.Lock()
	defer o.c.mu.Unlock()
	o.c.provide = append(o.c.provide, o.id)
	return nil
}

func (o one) StopProvide([]byte) {}

func (o one) FindProviders(context.Context, []byte, int) <-chan peer.AddrInfo {
	o.c.mu.Lock()
	defer o.c.mu.Unlock()
	found := make(chan peer.AddrInfo, len(o.c.provide))
	for _, p := range o.c.provide {
		if p != o.id && (o.c.apart == nil || !o.c.apart(o.id, p)) {
			found <- peer.AddrInfo{ID: p}
		}
	}
	close(found)
	return found
}

func (o one) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	o.c.mu.Lock()
	if o.c.cut != nil && o.c.cut(o.id, to) {
		o.c.mu.Unlock()
		return nil, errors.New("no way leads there")
	}
	o.c.asked[to] = append(o.c.asked[to], req)
	s, instead := o.c.sites[to], o.c.instead[to]
	o.c.mu.Unlock()
	if instead != nil {
		return instead(ctx, o.id, req)
	}
	switch op {
	case peers.OpSite:
		return s.HandleProof(ctx, o.id, req)
	case peers.OpZone:
		return s.HandleZone(ctx, o.id, req)
	case peers.OpView:
		if q, _ := decodeViewRequest(req); q.Kind == viewPulls && s.deps.Transfers.PullList == nil { // see visited
			return []byte("{}"), nil
		}
		return s.HandleView(ctx, o.id, req)
	}
	return nil, unknownOpError{}
}

// add puts a node into the crowd; secret "" is none.
func (c *crowd) add(t *testing.T, id peer.ID, name, secret string) *Site {
	t.Helper()
	cfg := Config{Name: name}
	if secret != "" {
		cfg.SecretFile = filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(cfg.SecretFile, []byte(secret), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	o := one{c: c, id: id}
	d := Deps{Ledger: ledger.New(ledger.NewMem(), "public"), Net: o}
	d.Transfers = newTransfers()
	s, err := New(cfg, d, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	s.deps.SiteNetwork = o
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sites[id] = s
	return s
}

// Peers that know the secret become members for each other, whichever starts the handshake, until they disconnect.
func TestProof(t *testing.T) {
	t.Parallel()
	c := newCrowd()
	a, b := c.add(t, "a", "Office", aSecret), c.add(t, "b", "office", aSecret+"\n")
	if a.IsMember("b") || b.IsMember("a") {
		t.Fatal("members before they proved it")
	}
	if err := a.handshake(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	if !a.IsMember("b") || !b.IsMember("a") || !a.IsNeighbour("b") || len(b.Members()) != 1 {
		t.Error("they proved it, and are no members")
	}
	a.Disconnected("b")
	if a.IsMember("b") || a.IsNeighbour("b") {
		t.Error("a member that left is one still")
	}
}

// Non-members learn neither that a site exists nor its name. They get the same response as from a node without a site.
func TestNonMembersLearnNothing(t *testing.T) {
	t.Parallel()
	c := newCrowd()
	a := c.add(t, "a", "office", aSecret)
	none := c.add(t, "none", "", "")
	for name, s := range map[string]*Site{
		"none":         none,
		"other secret": c.add(t, "secret", "office", "another secret than that"),
		"other site":   c.add(t, "site", "lab", aSecret),
	} {
		if err := s.handshake(t.Context(), "a"); !errors.Is(err, errNotMember) {
			t.Errorf("%s: %v", name, err)
		}
		if a.IsMember(s.deps.Net.ID()) || s.IsMember("a") {
			t.Errorf("%s: a member", name)
		}
		if err := a.handshake(t.Context(), s.deps.Net.ID()); !errors.Is(err, errNotMember) {
			t.Errorf("%s is asked: %v", name, err)
		}
	}
	q := peers.Encode(proofRequest{Proof: make([]byte, 32), Site: "office"})
	x, err := a.HandleProof(t.Context(), "x", q)
	y, err2 := none.HandleProof(t.Context(), "x", q)
	if err != nil || err2 != nil || !bytes.Equal(x, y) {
		t.Errorf("a stranger hears %q, %v of a member, and %q, %v of another node", x, err, y, err2)
	}
	for _, req := range append(c.asked["none"], c.asked["site"]...) {
		if bytes.Contains(req, []byte("office")) {
			t.Errorf("a stranger is told the name: %s", req)
		}
	}
}

// Two local nodes with the same site name and different secrets both report the mismatch.
func TestSecretsDiffer(t *testing.T) {
	t.Parallel()
	c := newCrowd()
	a, b := c.add(t, "a", "office", aSecret), c.add(t, "b", "office", "another secret than that")
	c.near["a"], c.near["b"] = true, true
	for _, s := range []*Site{a, b} {
		for other := range c.sites {
			if other != s.deps.Net.ID() {
				_ = s.handshake(t.Context(), other)
			}
		}
	}
	for _, s := range []*Site{a, b} {
		if got := s.Status(); len(got.Differ) != 1 || got.Members != 0 || got.Neighbours != 1 || got.Name != "office" {
			t.Errorf("one says %+v", got)
		}
		s.Disconnected("a")
		s.Disconnected("b")
		if got := s.Status(); len(got.Differ) != 0 {
			t.Errorf("who left is still told of: %+v", got)
		}
	}
}

// A membership proof is valid only between the two peers that it names.
func TestProofsCannotBeReplayed(t *testing.T) {
	t.Parallel()
	c := newCrowd()
	a, b := c.add(t, "a", "office", aSecret), c.add(t, "b", "office", aSecret)
	key := a.members.key
	for name, proof := range map[string][]byte{
		"of somebody else":   key.proof("a", "b"),
		"for somebody else":  key.proof("thief", "a"),
		"its own sent back":  key.proof("b", "thief"),
		"cut between others": key.proof("thie", "fb"),
	} {
		got, err := b.HandleProof(t.Context(), "thief", peers.Encode(proofRequest{Proof: proof}))
		if err != nil || string(got) != `{"proof":""}` || b.IsMember("thief") {
			t.Errorf("a proof %s is answered with %s, %v", name, got, err)
		}
	}
	// As an answer, too.
	c.instead["thief"] = func(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
		q, err := decodeProofRequest(req)
		return peers.Encode(proofResponse{Proof: q.Proof}), err
	}
	if err := a.handshake(t.Context(), "thief"); !errors.Is(err, errNotMember) || a.IsMember("thief") {
		t.Errorf("who sends the proof back is a member: %v", err)
	}
}

// A peer that stalls or sends garbage during the handshake does not keep others from joining.
func TestStalledHandshakeBlocksNoOthers(t *testing.T) {
	t.Parallel()
	c := newCrowd()
	a := c.add(t, "a", "office", aSecret)
	c.add(t, "honest", "office", aSecret)
	silent := make(chan struct{})
	for _, p := range []peer.ID{"silent", "silent too", "garbage"} {
		c.near[p] = true
		c.instead[p] = func(ctx context.Context, _ peer.ID, _ []byte) ([]byte, error) {
			if p == "garbage" {
				return []byte(`{"proof":"AAAA"}`), nil
			}
			select {
			case <-silent:
			case <-ctx.Done():
			}
			return nil, ctx.Err()
		}
	}
	c.near["honest"] = true
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { a.Run(ctx); close(ended) }()
	for _, p := range []peer.ID{"silent", "silent too", "garbage", "honest"} {
		a.Connected(p)
	}
	for began := time.Now(); !a.IsMember("honest"); time.Sleep(time.Millisecond) {
		if time.Since(began) > 10*time.Second {
			t.Fatal("an honest peer waits for others")
		}
	}
	stop()
	<-ended
	if n := len(a.Members()); n != 1 {
		t.Errorf("%d members", n)
	}
}

func FuzzProof(f *testing.F) {
	f.Add([]byte(`{"proof":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=","site":"office"}`))
	f.Add([]byte(`{"proof":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`))
	f.Add([]byte(`{"proof":""}`))
	f.Add([]byte(`{"proof":null}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if q, err := decodeProofRequest(b); err == nil && (len(q.Proof) != 32 || !bytes.Equal(peers.Encode(q), b)) {
			t.Errorf("%q is read as %+v", b, q)
		}
		if a, err := decodeProofResponse(b); err == nil && len(a.Proof) != 0 && len(a.Proof) != 32 {
			t.Errorf("%q is read as %+v", b, a)
		}
	})
}

// Any secret that ReadSecret accepts has the minimum length.
func FuzzSecretFile(f *testing.F) {
	f.Add([]byte(aSecret))
	f.Add([]byte("\xff\xfea\x00"))
	file := filepath.Join(f.TempDir(), "secret")
	f.Fuzz(func(t *testing.T, b []byte) {
		if err := os.WriteFile(file, b, 0o600); err != nil {
			t.Fatal(err)
		}
		if s, err := ReadSecret(file); err == nil && len(s) < minSecret {
			t.Errorf("%q has the secret %q", b, s)
		}
	})
}

// peerNetwork can be embedded beside Network.
type peerNetwork = peers.Network
