package tags

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
	"github.com/dockchains/dockchain/node/upstream/response"
)

type fixedRoutes struct {
	verifies, isThisMachine   bool
	hasMirrors, clientsVerify bool
	alias                     string
}

func (r fixedRoutes) Alias(upstream.Ref) string                        { return r.alias }
func (r fixedRoutes) Verifies(upstream.Ref) bool                       { return r.verifies }
func (r fixedRoutes) IsThisMachine(context.Context, upstream.Ref) bool { return r.isThisMachine }
func (r fixedRoutes) ClientsVerify(upstream.Ref) bool                  { return r.clientsVerify }

func (r fixedRoutes) Route(context.Context, upstream.Ref) machine.Route {
	return machine.Route{VerifiesServer: r.verifies || r.hasMirrors, IsAlias: r.alias != "" && !r.hasMirrors}
}

func TestTagsStayWithTheirRoutes(t *testing.T) {
	secure, insecure, loopback := fixedRoutes{verifies: true}, fixedRoutes{}, fixedRoutes{isThisMachine: true}
	ref := upstream.Ref{Host: "registry.example", Repo: "org/app", Tag: "1"}
	for _, tt := range []struct {
		holder, asker fixedRoutes
		want          bool
	}{{secure, secure, true}, {secure, insecure, true}, {insecure, insecure, true}, {insecure, secure, false}, {loopback, loopback, false}} {
		nodes := world(t, 2, &registry{means: "one"})
		holder, asker := nodes[0], nodes[1]
		holder.deps.Routes, asker.deps.Routes = tt.holder, tt.asker
		if got := holder.mayTell(asker.net.id, ref, !tt.asker.verifies); got != tt.want {
			t.Errorf("%+v: tells: %v", tt, got)
		}
		if tt.holder == loopback {
			continue // such images get no copies
		}
		root, _ := holder.Document(t.Context(), local, ref)
		holder.AddCopy(ref, "", Copy{Tag: ref.Tag, Anonymous: true}, root, "another", time.Now())
		copied, _ := holder.Describe(ref, root.Digest)
		asker.AddCopy(ref, "", copied, root, holder.net.id, time.Now())
		if _, got := asker.Describe(ref, root.Digest); got != tt.want {
			t.Errorf("%+v: copied: %v", tt, got)
		}
	}
}

func TestTagsStayWithTheirAlias(t *testing.T) {
	play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
		plain, aliased := nodes[0], nodes[1]
		aliased.deps.Routes, aliased.via = fixedRoutes{verifies: true, alias: "a"}, login.ViaOtherHost
		plain.pull(t, app, "one")
		time.Sleep(time.Hour)
		r.set(func(r *registry) { r.means = "two" })
		aliased.pull(t, app, "two")
		r.set(func(r *registry) { r.fails = refuses })
		plain.pull(t, app, "one")
		withoutAlias := &Resolver{memory: aliased.memory}
		if last := withoutAlias.answerFor(app).Image; last != nil {
			t.Errorf("the image of the former alias is still known: %v", last)
		}
	})
}

func TestSharingFollowsTheEndpointThatAnswered(t *testing.T) {
	for name, via := range map[string]login.Sent{"registry": 0, "mirror": login.ViaOtherHost, "HTTP": login.ViaUnverified} {
		t.Run(name, func(t *testing.T) {
			play(t, 2, func(t *testing.T, r *registry, nodes []*node) {
				nodes[0].deps.Routes, nodes[0].via = fixedRoutes{hasMirrors: true, alias: "a"}, via
				nodes[0].pull(t, app, "one")
				r.set(func(r *registry) { r.fails = refuses })
				if _, err := nodes[1].Resolve(t.Context(), local, app); (err == nil) != (via == 0) {
					t.Errorf("a member without the mirror got %v", err)
				}
			})
		})
	}
}

func TestRefusalWithoutMirrorsLeavesTheirAnswers(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		nodes[0].pull(t, app, "one")
		denial := &response.Error{Err: api.ErrRegistryDenied, Status: http.StatusUnauthorized, SkippedMirrors: true}
		r.set(func(r *registry) { r.fails = always(denial) })
		other := app
		other.Tag = "other"
		if _, err := nodes[0].Resolve(t.Context(), access.As(access.Served), other); err == nil {
			t.Error("a served machine got the tag")
		}
		r.set(func(r *registry) { r.fails = refuses })
		nodes[0].pull(t, app, "one")
	})
}

func TestOldAnswerBehindCaptivePortal(t *testing.T) {
	for name, c := range map[string]struct {
		fallback            access.Fallback
		clientsVerify, want bool
	}{
		"names the node":  {access.NoFallback, false, true},
		"verifies too":    {access.LocalFallback, true, true},
		"may accept it":   {access.LocalFallback, false, false},
		"another machine": {access.RemoteFallback, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
				nodes[0].deps.Routes = fixedRoutes{verifies: true, clientsVerify: c.clientsVerify}
				nodes[0].pull(t, app, "one")
				r.set(func(r *registry) { r.fails = always(tls.RecordHeaderError{}) })
				who := access.Requester{Role: access.Local, Fallback: c.fallback}
				if _, err := nodes[0].Resolve(t.Context(), who, app); (err == nil) != c.want {
					t.Errorf("got %v", err)
				}
			})
		})
	}
}

func TestNoOldAnswerAfterChangeOfCA(t *testing.T) {
	play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
		nodes[0].pull(t, app, "one")
		r.set(func(r *registry) {
			r.fails = always(&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}})
		})
		who := access.Requester{Role: access.Local, Fallback: access.NoFallback}
		if _, err := nodes[0].Resolve(t.Context(), who, app); err == nil {
			t.Error("a client that knows the new CA gets the old image")
		}
	})
}
