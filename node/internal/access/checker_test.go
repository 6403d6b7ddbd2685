package access

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	alice, bob = "Basic alice", "Basic bob"
	challenge  = `Bearer realm="https://auth.example"`
)

var (
	manifest = digest.FromString("manifest")
	byTag    = upstream.Ref{Host: "docker.io", Repo: "team/app", Tag: "1"}

	errSilent = errors.New("the fake registry never answers")
)

// fakeRegistry gives the same answer to everybody.
type fakeRegistry struct {
	Registries
	Registry
	answer error
}

func (r *fakeRegistry) As(login.Identity, *login.Trace) Registry { return r }

func (r *fakeRegistry) CheckManifest(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	return manifest, r.CheckBlob(ctx, ref)
}

func (r *fakeRegistry) CheckBlob(ctx context.Context, _ upstream.Ref) error {
	if r.answer == errSilent {
		<-ctx.Done()
		return ctx.Err()
	}
	return r.answer
}

func (*fakeRegistry) Challenge(upstream.Ref) string { return challenge }

func load(t *testing.T, records kv.Bucket, isCached bool) *Repositories {
	t.Helper()
	r, err := LoadRepositories(records, func(kv.Txn, upstream.Ref) bool { return isCached })
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func newChecker(t *testing.T, r Registries) *Checker {
	return NewChecker(time.Hour, Deps{Registries: r, Restricted: load(t, new(kv.Mem), true), Now: time.Now})
}

func as(authorization string) Requester {
	return Requester{Role: Local, Login: login.NewClient(byTag.Repository(), authorization)}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	expiry := time.Date(2000, 1, 1, 0, 5, 0, 0, time.UTC) // synctest starts at midnight
	jwt := "Bearer e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, expiry.Unix())) + ".x"
	down, denied, gone := upstream.ErrUnreachable, upstream.ErrDenied, upstream.ErrNotFound
	layer := digest.FromString("layer")
	type step struct {
		after        time.Duration
		login        string
		digest       digest.Digest // "" for the tag
		kind         Kind
		answer, want error
	}
	for name, steps := range map[string][]step{
		"every pull asks": {
			{login: alice},
			{login: alice, digest: manifest, answer: denied, want: denied},
		},
		"ranges of a layer share an answer": {
			{login: alice, digest: layer, kind: ReadBlob},
			{login: alice, digest: layer, kind: ReadBlob, answer: denied},
			{login: bob, digest: layer, kind: ReadBlob, answer: denied, want: denied},
			{after: reuseTTL, login: alice, digest: layer, kind: ReadBlob, answer: denied, want: denied},
		},
		"outage": {
			{login: alice},
			{login: bob, answer: down, want: down},
			{answer: down, want: denied},
			{login: alice, digest: layer, kind: ReadBlob, answer: down, want: down},
			{after: 59 * time.Minute, login: alice, digest: manifest, answer: down},
			{after: time.Minute, login: alice, answer: down, want: down},
		},
		"silent registry": {
			{login: alice},
			{answer: errSilent, want: denied},
			{login: alice, answer: errSilent},
		},
		"withdrawn before an outage": {
			{login: alice},
			{login: bob},
			{login: alice, digest: layer, kind: ReadBlob, answer: denied, want: denied},
			{login: alice, answer: down, want: down},
			{login: bob, answer: down},
		},
		"deleted before an outage": {
			{login: alice},
			{login: alice, answer: gone, want: gone},
			{login: alice, digest: manifest, answer: down, want: down},
		},
		"JWT": {
			{login: jwt},
			{after: 4 * time.Minute, login: jwt, answer: down},
			{after: time.Minute, login: jwt, answer: down, want: down},
		},
		"opaque token": {
			{login: "Bearer x"},
			{after: 59 * time.Second, login: "Bearer x", answer: down},
			{after: time.Second, login: "Bearer x", answer: down, want: down},
			{login: "Bearer x"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				registry := new(fakeRegistry)
				c := newChecker(t, registry)
				c.deps.Restricted.insert(byTag)
				for i, s := range steps {
					<-time.After(s.after)
					registry.answer = s.answer
					ref := byTag
					if s.digest != "" {
						ref.Tag, ref.Digest = "", s.digest
					}
					if _, _, err := c.Check(t.Context(), as(s.login), ref, s.kind); !errors.Is(err, s.want) {
						t.Errorf("step %d: got %v, want %v", i, err, s.want)
					}
				}
			})
		})
	}
}

func TestLoginDoesNotRestrictPublicRepository(t *testing.T) {
	t.Parallel()
	for _, answer := range []error{nil, upstream.ErrRateLimited, upstream.ErrUnreachable} {
		c := newChecker(t, &fakeRegistry{answer: answer})
		who, _, err := c.Check(t.Context(), as(alice).WithApproval(), byTag, Resolve)
		if err != nil || c.deps.Restricted.Has(byTag) || who.Approved {
			t.Errorf("%v: error %v, restricted %v, approved %t", answer, err, c.deps.Restricted.All(), who.Approved)
		}
	}
}

func TestChallenge(t *testing.T) {
	t.Parallel()
	c := newChecker(t, new(fakeRegistry))
	for name, tt := range map[string]struct {
		who  Requester
		err  error
		want string
	}{
		"plain HTTP":     {As(Local), upstream.ErrDenied, ""},
		"limited":        {as(""), upstream.ErrRateLimited, challenge},
		"limited login":  {as(alice), upstream.ErrRateLimited, ""},
		"no login":       {as(""), upstream.ErrDenied, challenge},
		"hidden image":   {as(""), upstream.ErrNotFound, challenge},
		"outage":         {as(""), upstream.ErrUnreachable, ""},
		"wrong password": {as(alice), upstream.ErrDenied, ""},
		"expired token":  {as("Bearer x"), upstream.ErrDenied, challenge + `,error="invalid_token"`},
		"missing image":  {as("Bearer x"), upstream.ErrNotFound, ""},
	} {
		if got := c.Challenge(tt.who, tt.err); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestRestrictionLastsWhileCached(t *testing.T) {
	t.Parallel()
	records := new(kv.Mem)
	if err := load(t, records, true).add(byTag); err != nil {
		t.Fatal(err)
	}
	if !load(t, records, true).Has(upstream.Ref{Host: "index.docker.io:443", Repo: byTag.Repo}) {
		t.Error("after a restart, another spelling of the name is not restricted")
	}
	if load(t, records, false).Has(byTag) || load(t, records, true).Has(byTag) {
		t.Error("a repository without images is still restricted")
	}
}
