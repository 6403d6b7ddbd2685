package tags

import (
	"encoding/base64"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream/login"
)

func TestApprovals(t *testing.T) {
	const alice, bob = "Basic alice", "Basic bob"
	manifest, errSilent := digest.FromString("one"), errors.New("no answer")
	expiry := time.Date(2000, 1, 1, 0, 5, 0, 0, time.UTC) // synctest starts at midnight
	jwt := "Bearer e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, expiry.Unix())) + ".x"
	down, denied, gone := api.ErrRegistryUnreachable, api.ErrRegistryDenied, api.ErrRegistryNotFound
	layer := digest.FromString("layer")
	type step struct {
		after        time.Duration
		login        string
		digest       digest.Digest // "" for the tag
		kind         access.Kind
		answer, want error
	}
	for name, steps := range map[string][]step{
		"every pull asks": {
			{login: alice},
			{login: alice, digest: manifest, answer: denied, want: denied},
		},
		"ranges of a layer share an answer": {
			{login: alice, digest: layer, kind: access.ReadBlob},
			{login: alice, digest: layer, kind: access.ReadBlob, answer: denied},
			{login: bob, digest: layer, kind: access.ReadBlob, answer: denied, want: denied},
			{after: approvalReuse, login: alice, digest: layer, kind: access.ReadBlob, answer: denied, want: denied},
		},
		"outage": {
			{login: alice},
			{login: bob, answer: down, want: down},
			{answer: down, want: denied},
			{login: alice, digest: layer, kind: access.ReadBlob, answer: down, want: down},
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
			{login: alice, digest: layer, kind: access.ReadBlob, answer: denied, want: denied},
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
			play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
				x := nodes[0]
				r.closed = true
				if err := x.deps.Restricted.Add(app); err != nil {
					t.Fatal(err)
				}
				for i, s := range steps {
					time.Sleep(s.after)
					r.set(func(r *registry) {
						if r.fails = always(s.answer); s.answer == errSilent {
							r.fails = hangs
						}
					})
					who := access.Requester{Role: access.Local, Login: login.NewClient(app.Repository(), s.login)}
					var err error
					if s.digest == "" {
						_, err = x.Resolve(t.Context(), who, app)
					} else {
						_, err = x.Admit(t.Context(), who, access.WithDigest(app, s.digest), s.kind)
					}
					if !errors.Is(err, s.want) {
						t.Errorf("step %d: got %v, want %v", i, err, s.want)
					}
				}
			})
		})
	}
}

func TestLoginDoesNotRestrictPublicRepository(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		pod := access.Requester{Role: access.Local, Login: login.NewClient(app.Repository(), "Basic alice"), Approved: true}
		for _, answer := range []error{nil, api.ErrRegistryRateLimited, api.ErrRegistryUnreachable} {
			r.set(func(r *registry) { r.fails = always(answer) })
			who, err := nodes[0].Admit(t.Context(), pod, access.WithDigest(app, digest.FromString("one")), access.Resolve)
			if err != nil || nodes[0].deps.Restricted.Has(app) || who.Approved {
				t.Errorf("%v: error %v, approved %t", answer, err, who.Approved)
			}
		}
	})
}
