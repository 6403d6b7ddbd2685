package httpapi

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/image"
)

// fake has the services of the main routes. A test sets their answers. One that is not set panics, which the Mux
// reports as an error.
type fake struct {
	audience Audience
	pulls    func(context.Context, api.PullsRequest) ([]api.PullRecord, error)
	publish  func(context.Context, api.PublishRequest, func(api.Progress)) (api.Published, error)
	fetch    func(context.Context, api.FetchRequest, func(api.Progress)) (api.Fetched, error)
	verify   func(context.Context, string, func(api.Progress)) (api.Verified, error)
	search   func(context.Context, api.SearchRequest) ([]api.Found, int, error)
	show     func(context.Context, string) (api.Shown, error)
	aliases  func(context.Context) ([]api.Alias, error)
	set      func(context.Context, api.Alias) error
	remove   func(context.Context, string) error
	peers    func(context.Context) ([]api.PeerStatus, error)
	connect  func(context.Context, string) error
	status   func(context.Context) (api.Status, error)
	rebuild  func(context.Context, func(api.Progress)) (int, error)
	log      func(context.Context, api.LogRequest) (api.Log, error)
	entry    func(context.Context, string, uint64) (api.LogEntry, error)
	prove    func(context.Context, string) (api.LedgerProof, error)
	export   func(context.Context, string, string) (api.ExportedLog, error)
	author   func(context.Context, string) (api.AuthorStatus, error)
	rotate   func(context.Context) (api.AuthorStatus, error)
	recover  func(context.Context, api.RecoverRequest) (api.Recovered, error)
	retire   func(context.Context) (api.AuthorStatus, error)
	keys     func(context.Context, api.KeyChange) (api.Said, error)
	append   func(context.Context, string) (api.Said, error)
	endorse  func(context.Context, api.EndorseRequest) (api.Said, error)
	attest   func(context.Context, api.AttestRequest) (api.Said, error)
	vouch    func(context.Context, api.VouchRequest) (api.Said, error)
	give     func(context.Context, api.TransferRequest) (api.Said, error)
	take     func(context.Context, api.AcceptRequest) (api.Said, error)
	revoke   func(context.Context, api.RevokeRequest) (api.Revoked, error)
	witness  func(context.Context, api.CosignedRequest) (api.WitnessStatus, error)
	sighting func(context.Context, string) (api.Sighted, error)
	policy   func(context.Context, api.PolicyRequest) (api.PolicyStatus, error)
	clock    func(context.Context) (api.ClockStatus, error)
	pin      func(context.Context, api.PinRequest, func(api.Progress)) (api.Pin, error)
	unpin    func(context.Context, string) error
	pins     func(context.Context) (api.Pins, error)
	collect  func(context.Context, api.CollectRequest, func(api.Progress)) (api.Collected, error)
}

func (f *fake) Pin(ctx context.Context, r api.PinRequest, p func(api.Progress)) (api.Pin, error) {
	return f.pin(ctx, r, p)
}

func (f *fake) Unpin(ctx context.Context, t string) error { return f.unpin(ctx, t) }

func (f *fake) Pins(ctx context.Context) (api.Pins, error) { return f.pins(ctx) }

func (f *fake) Collect(ctx context.Context, r api.CollectRequest, p func(api.Progress)) (api.Collected, error) {
	return f.collect(ctx, r, p)
}

func (f *fake) Clock(ctx context.Context) (api.ClockStatus, error) { return f.clock(ctx) }

func (f *fake) Publish(ctx context.Context, r api.PublishRequest, p func(api.Progress)) (api.Published, error) {
	return f.publish(ctx, r, p)
}

func (f *fake) Fetch(ctx context.Context, r api.FetchRequest, p func(api.Progress)) (api.Fetched, error) {
	return f.fetch(ctx, r, p)
}

func (f *fake) Show(ctx context.Context, t string) (api.Shown, error) { return f.show(ctx, t) }

func (f *fake) Aliases(ctx context.Context) ([]api.Alias, error) { return f.aliases(ctx) }

func (f *fake) SetAlias(ctx context.Context, a api.Alias) error { return f.set(ctx, a) }

func (f *fake) RemoveAlias(ctx context.Context, name string) error { return f.remove(ctx, name) }

func (f *fake) Pulls(ctx context.Context, r api.PullsRequest) ([]api.PullRecord, error) {
	return f.pulls(ctx, r)
}

func (f *fake) ListPeers(ctx context.Context) ([]api.PeerStatus, error) { return f.peers(ctx) }

func (f *fake) Connect(ctx context.Context, a string) error { return f.connect(ctx, a) }

func (f *fake) Status(ctx context.Context) (api.Status, error) { return f.status(ctx) }

func (f *fake) RebuildIndex(c context.Context, p func(api.Progress)) (int, error) {
	return f.rebuild(c, p)
}

func (f *fake) Log(ctx context.Context, r api.LogRequest) (api.Log, error) { return f.log(ctx, r) }

func (f *fake) LogEntry(ctx context.Context, a string, i uint64) (api.LogEntry, error) {
	return f.entry(ctx, a, i)
}

func (f *fake) ProveInclusion(ctx context.Context, t string) (api.LedgerProof, error) {
	return f.prove(ctx, t)
}

func (f *fake) ProveRelease(ctx context.Context, t string) (api.LedgerProof, error) {
	return f.prove(ctx, t)
}

func (f *fake) ExportLog(ctx context.Context, a, dir string) (api.ExportedLog, error) {
	return f.export(ctx, a, dir)
}

func (f *fake) Author(ctx context.Context, a string) (api.AuthorStatus, error) {
	return f.author(ctx, a)
}

func (f *fake) RotateKeys(ctx context.Context) (api.AuthorStatus, error) { return f.rotate(ctx) }

func (f *fake) RetireAuthor(ctx context.Context) (api.AuthorStatus, error) { return f.retire(ctx) }

func (f *fake) RecoverKeys(ctx context.Context, r api.RecoverRequest) (api.Recovered, error) {
	return f.recover(ctx, r)
}

func (f *fake) WitnessStatus(ctx context.Context, r api.CosignedRequest) (api.WitnessStatus, error) {
	return f.witness(ctx, r)
}

func (f *fake) Observe(ctx context.Context, t string) (api.Sighted, error) { return f.sighting(ctx, t) }

func (f *fake) ExplainPolicy(ctx context.Context, r api.PolicyRequest) (api.PolicyStatus, error) {
	return f.policy(ctx, r)
}

func (f *fake) ProposeKeys(ctx context.Context, r api.KeyChange) (api.Said, error) {
	return f.keys(ctx, r)
}

func (f *fake) Endorse(ctx context.Context, r api.EndorseRequest) (api.Said, error) {
	return f.endorse(ctx, r)
}

func (f *fake) Attest(ctx context.Context, r api.AttestRequest) (api.Said, error) {
	return f.attest(ctx, r)
}

func (f *fake) Vouch(ctx context.Context, r api.VouchRequest) (api.Said, error) {
	return f.vouch(ctx, r)
}

func (f *fake) Transfer(ctx context.Context, r api.TransferRequest) (api.Said, error) {
	return f.give(ctx, r)
}

func (f *fake) AcceptRepository(ctx context.Context, r api.AcceptRequest) (api.Said, error) {
	return f.take(ctx, r)
}

func (f *fake) Revoke(ctx context.Context, r api.RevokeRequest) (api.Revoked, error) {
	return f.revoke(ctx, r)
}

// roads are the ways a client reaches a handler; each test goes them all.
func roads(t *testing.T, b *fake) map[string]*api.Client {
	t.Helper()
	h := b.mux()
	h.log = slog.New(slog.NewTextHandler(t.Output(), nil))
	tcp := httptest.NewServer(guardTCP(h, "secret"))
	t.Cleanup(tcp.Close)
	path := t.TempDir() + "/api.sock"
	serveSocket(t, path, GuardSocket(h))
	clients := map[string]*api.Client{
		"socket":    api.NewSocketClient(path),
		"tcp":       api.NewTCPClient(tcp.Listener.Addr().String(), "secret"),
		"inprocess": api.NewLocalClient(h),
	}
	for _, c := range clients {
		t.Cleanup(func() { _ = c.Close() })
	}
	return clients
}

func serveSocket(t *testing.T, path string, h http.Handler) {
	t.Helper()
	ln, err := ListenSocket(path)
	if err != nil {
		t.Fatal(err)
	}
	serveUntilEnd(t, ln, h)
}

func serveUntilEnd(t *testing.T, ln net.Listener, h http.Handler) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- Serve(ctx, ln, h) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}

func (f *fake) ProveSignatures(ctx context.Context, target string) (api.LedgerProof, error) {
	return f.prove(ctx, target)
}

// fakeKeeper appends the proposals of a fake, and attaches nothing.
type fakeKeeper struct{ backend *fake }

func (k fakeKeeper) AppendProposal(ctx context.Context, proposal string, _ api.Way) (api.Said, error) {
	return k.backend.append(ctx, proposal)
}

func (fakeKeeper) AttachProof(context.Context, string, image.Descriptor, []byte, api.Way) (digest.Digest, error) {
	return "", api.ErrNotFound
}

// mux returns a Mux with f's services, and the groups that more adds.
func (f *fake) mux(more ...func(*Mux)) *Mux {
	m := NewMux("v1.2.3", slog.New(slog.DiscardHandler))
	m.Status(f.Status, func() (api.Status, error) { return api.Status{}, nil }, office{})
	m.Peers(f, f.ListPeers)
	m.Pulls(f, office{})
	m.Search(f, func(context.Context, string) error { return api.ErrNotFound })
	m.Index(f.RebuildIndex)
	m.Publish(f.Publish, f.Audience)
	m.Fetch(f.Fetch)
	m.Verifier(f)
	m.Pins(f, f.Pin)
	m.Collector(f)
	m.Aliases(f, f.Aliases)
	m.Logs(f)
	m.Keys(f)
	m.Signer(f)
	m.Endorsements(f)
	m.ViaKeeper(fakeKeeper{f}, f)
	m.Witnesses(f)
	for _, add := range more {
		add(m)
	}
	return m
}

// Audience allows everything, unless the test has set a rule.
func (f *fake) Audience(ctx context.Context, offer audiencerule.Offer) (audiencerule.Ruling, error) {
	if f.audience == nil {
		return audiencerule.Ruling{}, nil
	}
	return f.audience(ctx, offer)
}

func (f *fake) RemoveAll(context.Context, api.RemoveAllRequest) ([]api.RemovedImage, []error) {
	return []api.RemovedImage{{}}, []error{api.ErrNotFound}
}

func (f *fake) Remove(context.Context, api.RemoveRequest) (api.RemovedImage, error) {
	return api.RemovedImage{}, api.ErrNotFound
}

func (f *fake) VerifyImage(ctx context.Context, r api.VerifyRequest, p func(api.Progress)) (api.Verified, error) {
	return f.verify(ctx, r.Target, p)
}

func (f *fake) VerifyAll(context.Context, func(api.Progress)) (api.CheckedAll, error) {
	return api.CheckedAll{}, api.ErrNotFound
}

func (f *fake) SearchPage(ctx context.Context, r api.SearchRequest) (api.SearchPage, error) {
	results, total, err := f.search(ctx, r)
	return api.SearchPage{Results: results, Total: total}, err
}
