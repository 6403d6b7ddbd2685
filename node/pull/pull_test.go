package pull

import (
	"errors"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// do makes a request of the form "METHOD TARGET".
func (f *fixture) do(t *testing.T, request string, opts Options) (err error) {
	t.Helper()
	switch method, target, _ := strings.Cut(request, " "); method {
	case "pull":
		_, err = f.service.Pull(t.Context(), transfers.PullRequest{Target: target}, opts)
	case "open":
		_, err = f.service.Open(t.Context(), Blob{Name: target, Digest: root}, opts)
	case "fetch":
		_, err = f.service.Fetch(t.Context(), api.FetchRequest{Target: target}, opts)
	case "download":
		host, repo, _ := strings.Cut(target, "/")
		err = f.service.Download(t.Context(), upstream.Ref{Host: host, Repo: repo}, root, "", opts)
	default:
		t.Fatalf("bad request %q", request)
	}
	return err
}

// check makes a request, and checks its error and the source that delivered.
func (f *fixture) check(t *testing.T, request string, opts Options, source string, want error) {
	t.Helper()
	if err := f.do(t, request, opts); !errors.Is(err, want) || f.sources.delivered != source {
		t.Errorf("%s with %+v: source %q, error %v; want %q, %v", request, opts, f.sources.delivered, err, source, want)
	}
}

// routes lists every way from a method to a source.
var routes = []struct{ request, source string }{
	{"pull alice/app:1", "release"},
	{"pull alice/app@" + root.String(), "release"},
	{"pull quay.io/org/app:1", "registry"},
	{"open alice/app", "release"},
	{"open quay.io/org/app", "registry"},
	{"fetch alice/app:1", "release"},
	{"fetch quay.io/org/app:1", "shares"},
	{"download quay.io/org/app", "registry"},
}

// docs/mirrors.md: a name that starts with a host is pulled from that registry, and fetched from the nodes that share
// it.
func TestSource(t *testing.T) {
	t.Parallel()
	for _, r := range routes {
		newFixture().check(t, r.request, Options{}, r.source, nil)
	}
}

// docs/require-signatures.md: the node checks your rules on every pull and fetch, by tag and by digest.
func TestRulesApply(t *testing.T) {
	t.Parallel()
	for _, r := range routes {
		for _, opts := range []Options{{}, {Interactive: true}} {
			f := newFixture()
			f.rules.err = errUnsigned
			f.check(t, r.request, opts, "", errUnsigned)
		}
	}
}

// docs/require-signatures.md: trust rules apply to using an image, not to storing or inspecting it.
func TestSkipRules(t *testing.T) {
	t.Parallel()
	for _, r := range routes {
		for _, reason := range []Exemption{StoreOnly, InspectOnly, AlreadyApproved} {
			f := newFixture()
			f.rules.err = errUnsigned
			f.check(t, r.request, Options{SkipRules: reason}, r.source, nil)
		}
	}
}

// docs/trust.md: an owner's revocation also applies to what is only stored, and an unknown host gives no image at all.
func TestChecksOfOtherRegistries(t *testing.T) {
	t.Parallel()
	for _, r := range routes {
		if r.source == "release" {
			continue
		}
		for skip, obeysOwner := range map[Exemption]bool{0: true, StoreOnly: true, InspectOnly: false, AlreadyApproved: false} {
			f := newFixture()
			f.owners.err = api.ErrRejected
			if obeysOwner {
				f.check(t, r.request, Options{SkipRules: skip}, "", api.ErrRejected)
			} else {
				f.check(t, r.request, Options{SkipRules: skip}, r.source, nil)
			}
			if !strings.HasPrefix(r.request, "open") {
				f = newFixture()
				f.names.contactErr = api.ErrUnchecked
				f.check(t, r.request, Options{SkipRules: skip}, "", api.ErrUnchecked)
			}
		}
	}
}

// An embedding program's own check still runs if no rule applies.
func TestCallersApprover(t *testing.T) {
	t.Parallel()
	req := transfers.PullRequest{Target: "alice/app:1", Approver: &fakeRules{errUnsigned}}
	if _, err := newFixture().service.Pull(t.Context(), req, Options{}); !errors.Is(err, errUnsigned) {
		t.Errorf("Pull = %v, want %v", err, errUnsigned)
	}
}

// docs/storage.md, "Blocks": nobody gets a blocked image, under any name. A block of an author or a repository does
// not cover the same bytes under somebody else's name.
func TestBlocks(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		block, request string
		refused        bool
	}{
		{aliceID, "pull alice/app:1", true},
		{aliceID, "pull ally/app:1", true},
		{aliceID, "pull alice.example/app:1", true},
		{aliceID, "open alice/app", true},
		{aliceID, "open bob/app", false},
		{aliceID + "/app", "pull alice/app:1", true},
		{aliceID + "/app", "open alice/app", true},
		{aliceID + "/app", "pull alice/other:1", false},
		{aliceID + "/app", "pull quay.io/alice/app:1", false},
		{root.String(), "pull bob/app@" + root.String(), true},
		{root.String(), "open bob/app", true},
		{root.String(), "open quay.io/org/app", true},
	} {
		for _, skip := range []Exemption{0, InspectOnly} {
			f := newFixture()
			f.blocks.block = &api.Block{ID: tt.block, Reason: "malware"}
			err := f.do(t, tt.request, Options{Interactive: true, SkipRules: skip})
			refused := err != nil && strings.Contains(err.Error(), "malware")
			if refused != tt.refused || (f.sources.delivered == "") != tt.refused {
				t.Errorf("%+v, exemption %d: source %q, error %v", tt, skip, f.sources.delivered, err)
			}
		}
	}
}

// docs/storage.md, "Blocks": only the block of an image covers its bytes under other names.
func TestBlockOfPart(t *testing.T) {
	t.Parallel()
	layer := digest.FromString("layer")
	for _, tt := range []struct {
		kind string
		blob digest.Digest
		want bool
	}{
		{authorlog.BlockedImage, layer, true},
		{authorlog.BlockedImage, root, false},
		{authorlog.BlockedRepository, layer, false},
	} {
		f := newFixture()
		f.blocks = fakeBlocks{&api.Block{Kind: tt.kind}, layer}
		if got := f.service.BlockOfPart(tt.blob); (got != nil) != tt.want {
			t.Errorf("%+v: BlockOfPart = %v", tt, got)
		}
	}
}

// docs/trust.md: an interactive fetch or pull looks up a domain that has no registry. Inspecting an image does not.
func TestDomainLookup(t *testing.T) {
	t.Parallel()
	interactive := Options{Interactive: true}
	for _, tt := range []struct {
		name        string
		opts        Options
		noDomains   bool
		rules, want error
		source      string
		lookedUp    bool
	}{
		{name: "interactive", opts: interactive, source: "release", lookedUp: true},
		{name: "rules still apply", opts: interactive, rules: errUnsigned, want: errUnsigned, lookedUp: true},
		{name: "background", want: api.ErrUpstream},
		{name: "inspection", opts: Options{SkipRules: InspectOnly}, want: api.ErrUpstream},
		{name: "without claims", opts: interactive, noDomains: true, want: api.ErrUpstream},
	} {
		for _, method := range []string{"pull", "fetch"} {
			t.Run(tt.name+"/"+method, func(t *testing.T) {
				f := newFixture()
				f.rules.err = tt.rules
				if tt.noDomains {
					f.service.deps.Domains = nil
				}
				f.check(t, method+" alice.example/app:1", tt.opts, tt.source, tt.want)
				if f.names.lookedUp != tt.lookedUp {
					t.Errorf("looked up = %v, want %v", f.names.lookedUp, tt.lookedUp)
				}
			})
		}
	}
}

func TestOpenNames(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		blob, want Blob
		err        error
	}{
		{blob: Blob{Name: "alice/app", Digest: root}, want: Blob{Name: aliceID + "/app", Digest: root}},
		{blob: Blob{Name: "bob/a", Digest: root, Peek: true}, want: Blob{Name: "bob-id/a", Digest: root, Peek: true}},
		{blob: Blob{Name: "/", Digest: root, Resolved: true}, want: Blob{Name: "/", Digest: root}}, // a magnet link
		{blob: Blob{Name: "/", Digest: root}, err: api.ErrBadRequest},
		{blob: Blob{Name: "alice/app", Digest: "sha256:short"}, err: api.ErrBadRequest},
		{blob: Blob{Name: "carol/app", Digest: root}, err: api.ErrNoAlias},
	} {
		f := newFixture()
		_, err := f.service.Open(t.Context(), tt.blob, Options{})
		if !errors.Is(err, tt.err) || f.sources.opened != tt.want {
			t.Errorf("Open(%+v) opened %+v, %v; want %+v, %v", tt.blob, f.sources.opened, err, tt.want, tt.err)
		}
	}
}

func TestFetchFailsBeforeDownload(t *testing.T) {
	t.Parallel()
	errIndex := errors.New("index is closed")
	for _, tt := range []struct {
		opts                 Options
		engine, lookup, want error
		source               string
	}{
		{opts: Options{Interactive: true}, engine: api.ErrNoEngine, want: api.ErrNoEngine},
		{engine: api.ErrNoEngine, source: "release"}, // preheating fills the cache even without Docker
		{lookup: errIndex, want: errIndex},
	} {
		f := newFixture()
		f.sources.engineErr, f.sources.lookupErr = tt.engine, tt.lookup
		f.check(t, "fetch alice/app:1", tt.opts, tt.source, tt.want)
	}
}

func TestOnFetched(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		target, want string
		rules        error
	}{
		{target: "alice/app:1", want: infohash},
		{target: "alice.example/app:1", want: infohash},
		{target: "alice/app:1", rules: errUnsigned},
		{target: "quay.io/org/app:1"}, // has no torrent
	} {
		f, got := newFixture(), ""
		f.rules.err = tt.rules
		opts := Options{Interactive: true, OnFetched: func(ih metainfo.Infohash) { got += ih.String() }}
		if err := f.do(t, "fetch "+tt.target, opts); !errors.Is(err, tt.rules) || got != tt.want {
			t.Errorf("%+v: OnFetched got %q, error %v", tt, got, err)
		}
	}
}
