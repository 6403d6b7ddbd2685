package tags

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// registry is one whose tags all mean the same manifest, and that can be out of order.
type registry struct {
	mu     sync.Mutex
	means  string
	fails  func(context.Context) error // nil: it answers
	asked  int
	closed bool // to who does not log in
	said   map[digest.Digest]string
}

func (r *registry) set(f func(*registry)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(r)
}

func (r *registry) questions() (n int) {
	r.set(func(r *registry) { n, r.asked = r.asked, 0 })
	return n
}

func (r *registry) Head(ctx context.Context, _ upstream.Ref) (digest.Digest, error) {
	r.mu.Lock()
	means, fails := r.means, r.fails
	r.asked++
	r.mu.Unlock()
	if fails != nil {
		if err := fails(ctx); err != nil {
			return "", err
		}
	}
	r.set(func(r *registry) {
		if r.said == nil {
			r.said = map[digest.Digest]string{}
		}
		r.said[digest.FromString(means)] = means
	})
	return digest.FromString(means), nil
}

// says nothing, as when the machine stopped; after some time the rest of a question fails.
func hangs(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	<-ctx.Done()
	return fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, ctx.Err())
}

func slow(d time.Duration) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func always(err error) func(context.Context) error { return func(context.Context) error { return err } }

// directNet has nodes ask each other directly.
type directNet struct {
	peers.Network
	id  peer.ID
	all map[peer.ID]*node
}

func (n *directNet) ID() peer.ID { return n.id }

func (n *directNet) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	other := n.all[to]
	if other.hangs {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return other.HandleAnswer(ctx, n.id, req)
}

// node is one of a site, or merely near.
type node struct {
	*Resolver
	registry *registry
	net      *directNet
	hangs    bool
	strange  bool
	via      login.Sent // which endpoint answers
	blobs    *blobs.Store
}

func (n *node) HasNeighbours() bool { return len(n.net.all) > 1 }

func (n *node) IsMember(p peer.ID) bool {
	return !n.strange && n.net.all[p] != nil && !n.net.all[p].strange
}

func (n *node) Members() (out []peer.ID) {
	for p := range n.net.all {
		if p != n.net.id && n.IsMember(p) {
			out = append(out, p)
		}
	}
	slices.Sort(out)
	return out
}

func (n *node) MembersWithTag(context.Context, string) []peer.ID { return n.Members() }

func (n *node) Head(ctx context.Context, _ access.Requester, ref upstream.Ref) (digest.Digest, login.Sent, error) {
	d, err := n.registry.Head(ctx, ref)
	return d, n.sent(), err
}

func (*node) MayRead(context.Context, access.Requester, upstream.Ref, digest.Digest) bool {
	return true
}
func (n *node) IsOpenIn(upstream.Ref, digest.Digest) bool { return !n.registry.closed }
func (n *node) IsKnownPrivate(upstream.Ref) bool          { return n.registry.closed }
func (n *node) HasLogin(upstream.Ref) bool                { return n.registry.closed }

func (*node) Challenge(who access.Requester, err error) string {
	if who.Login.Repository() != "" && upstream.IsAccessDenied(err) {
		return "Basic"
	}
	return ""
}

func (*node) IsJoining() bool                          { return false }
func (*node) ForgetPrivate(upstream.Ref)               {}
func (*node) Ping(context.Context, upstream.Ref) error { return nil }

func (n *node) Check(ctx context.Context, _ login.Identity, ref upstream.Ref, _ access.Kind) (digest.Digest, login.Sent, error) {
	d, err := n.registry.Head(ctx, ref)
	return cmp.Or(ref.Digest, d), n.sent(), err
}

func (*node) HasOrigin(digest.Digest) bool { return true }

func (n *node) HasBlob(d image.Descriptor) bool {
	_, err := n.blobs.Stat(d.Digest)
	return err == nil
}

// Document gives the manifest that a tag means, which is its text.
func (n *node) Document(ctx context.Context, _ access.Requester, ref upstream.Ref) (image.Descriptor, error) {
	r := n.registry
	if ref.Digest == "" {
		d, err := r.Head(ctx, ref)
		if err != nil {
			return image.Descriptor{}, api.UpstreamError(err)
		}
		ref.Digest = d
	}
	var text string
	r.set(func(r *registry) { text = cmp.Or(r.said[ref.Digest], r.means) })
	for _, other := range n.net.all { // whoever has it
		if _, err := other.blobs.Stat(ref.Digest); err == nil {
			b, err := other.blobs.Open(ref.Digest)
			if err != nil {
				return image.Descriptor{}, err
			}
			defer b.Close()
			var all bytes.Buffer
			_, _ = all.ReadFrom(b)
			text = all.String()
		}
	}
	d := image.Descriptor{MediaType: "application/vnd.oci.image.manifest.v1+json", Digest: digest.FromString(text), Size: int64(len(text))}
	return d, n.blobs.Put(ctx, d.Digest, d.Size, bytes.NewReader([]byte(text)))
}

// world is a site of some nodes, which ask one registry. It has to be made outside of a
// bubble, and begun inside.
func world(t testing.TB, n int, r *registry) []*node {
	t.Helper()
	all := map[peer.ID]*node{}
	var nodes []*node
	for i := range n {
		b, err := blobs.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		x := &node{blobs: b, registry: r, net: &directNet{id: peer.ID(fmt.Sprintf("node %d", i)), all: all}}
		records := new(kv.Mem)
		restricted, err := access.LoadRepositories(records, pulled.IsCached)
		if err != nil {
			t.Fatal(err)
		}
		x.Resolver = NewResolver(Deps{
			SavePermit:  ignorePermit,
			DropPermits: ignorePermit,
			Net:         x.net,
			IsPinned:    func(upstream.Ref, digest.Digest) bool { return false },
			Transfers:   &transfers.Transfers{PullConfig: transfers.PullConfig{}.Filled()},
			Site:        x,
			Source:      x,
			Documents:   func() Documents { return x },
			Records:     records,
			Answers:     LoadAnswers(records, time.Now, authortest.DiscardLogger),
			Waivers:     NewWaivers(nil, WaiversDeps{}),
			Restricted:  restricted,
			LoginValid:  time.Hour,
		}, authortest.DiscardLogger)
		x.Trusted = func(string) (*pulled.TagRecord, string) { return nil, "" }
		all[x.net.id] = x
		nodes = append(nodes, x)
	}
	return nodes
}

func ignorePermit(kv.Txn, upstream.Ref, digest.Digest, time.Time) error { return nil }

var local = access.As(access.Local)

func (*node) IsHere(peer.ID) bool { return false }

func (*node) IsOnlyFromMirror(upstream.Ref, digest.Digest) bool { return false }

func (n *node) sent() login.Sent {
	if n.registry.closed {
		return n.via | login.SentNode
	}
	return n.via
}

func (n *node) DocumentByTag(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (image.Descriptor, login.Sent, error) {
	d, err := n.Document(ctx, who, ref)
	return d, n.sent(), err
}
