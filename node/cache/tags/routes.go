package tags

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// Routes says how this node reaches registries. Its methods are those of [upstream.Client].
type Routes interface {
	Alias(upstream.Ref) string
	Verifies(upstream.Ref) bool
	ClientsVerify(upstream.Ref) bool
	Route(context.Context, upstream.Ref) machine.Route
	IsThisMachine(context.Context, upstream.Ref) bool
}

// isShared reports whether ref's registry is the same one for member p. A name such as localhost:5001 means another
// one on each machine.
func (ts *Resolver) isShared(p peer.ID, ref upstream.Ref) bool {
	return !ts.isThisMachine(ref) || ts.deps.Site.IsHere(p)
}

func (ts *Resolver) isThisMachine(ref upstream.Ref) bool {
	return ts.deps.Routes != nil && ts.deps.Routes.IsThisMachine(context.Background(), ref)
}

func (ts *Resolver) verifies(ref upstream.Ref) bool {
	return ts.deps.Routes == nil || ts.deps.Routes.Verifies(ref)
}

func (ts *Resolver) route(ref upstream.Ref) machine.Route {
	if ts.deps.Routes == nil {
		return machine.Route{VerifiesServer: true}
	}
	return ts.deps.Routes.Route(context.Background(), ref)
}

// dependsOnNode reports whether the client has no other way to get ref, when this node rejects the registry's
// certificate. That is so if the client cannot fall back to the registry, or if it runs on this machine and would
// verify the certificate too.
func (ts *Resolver) dependsOnNode(who access.Requester, ref upstream.Ref) bool {
	// A node in a pod gets the requests of its machine's containerd from another address than loopback. So a node that
	// knows its machine's settings treats every client but an outsider as local.
	isHere := who.Fallback == access.LocalFallback || (ts.deps.Machine != "" && !who.IsOutsider())
	if who.Fallback == access.NoFallback {
		return true
	}
	return isHere && ts.deps.Routes != nil && ts.deps.Routes.ClientsVerify(ref)
}

// hasUnknownIssuer reports whether a certificate has the right name, unlike a captive portal's, but an unknown issuer.
// A client may have been given that CA in ways that the node cannot see, and would then get a newer image.
func hasUnknownIssuer(err error) bool {
	_, is := errors.AsType[x509.UnknownAuthorityError](err)
	return is
}

// isUnverified reports whether somebody between this node and the registry could have chosen the answer for tag ref.
func (ts *Resolver) isUnverified(ref upstream.Ref) bool {
	last := ts.memory.get(canonicalTag(ref)).Image
	cameUnverified := last != nil && last.Unverified
	return (cameUnverified || !ts.route(ref).VerifiesServer) && !ts.isThisMachine(ref)
}

// mayTell reports whether p may get this node's answers about ref. isInsecure means that p verifies no certificate there.
func (ts *Resolver) mayTell(p peer.ID, ref upstream.Ref, isInsecure bool) bool {
	return ts.deps.Site.IsMember(p) && ts.isShared(p, ref) && (isInsecure || !ts.isUnverified(ref))
}

func (ts *Resolver) alias(ref upstream.Ref) string {
	if ts.deps.Routes == nil {
		return ""
	}
	return ts.deps.Routes.Alias(ref)
}

// Renamed returns a string that identifies how this machine's mirrors rename or replace ref's repository, or "" if they
// do not. Members with different results may mean different images by one tag, so they share only the answers of the
// registry itself (see isDirect).
func (ts *Resolver) Renamed(ref upstream.Ref) string {
	return ts.deps.Machine.Renamed(ref.Repository()) + ts.alias(ref)
}

// isDirect reports whether the answer for tag ref comes from the registry that ref names, rather than from an alias or
// a renamed repository. That can be so even if mirrors are configured. last is the tag's newest image, or nil.
func (ts *Resolver) isDirect(ref upstream.Ref, last *pulled.TagRecord) bool {
	if ts.Renamed(ref) == "" {
		return true
	}
	cameFromAlias := last != nil && last.Alias != ""
	return !cameFromAlias && !ts.route(ref).IsAlias && ts.deps.Machine.Renamed(ref.Repository()) == ""
}

// aliasOfHeard decides whether a member's answer for tag ref applies on this machine, and returns the alias to record
// with it. renamed identifies how the member's mirrors rename or replace ref's repository, and is "" if they do not.
// isDirect says that the member's answer came from the registry that ref names, despite such mirrors. ok is false if
// the tag may mean another image on the member's machine.
func (ts *Resolver) aliasOfHeard(ref upstream.Ref, renamed string, isDirect bool) (alias string, ok bool) {
	if (isDirect || renamed == "") && ts.isDirect(ref, ts.answerFor(ref).Image) {
		return "", true
	}
	return ts.alias(ref), renamed == ts.Renamed(ref)
}

// answerFor returns the remembered answer about tag ref. It leaves out an image that came through an alias which this
// machine no longer uses.
func (ts *Resolver) answerFor(ref upstream.Ref) answer {
	a := ts.memory.get(canonicalTag(ref))
	if a.Image != nil && a.Image.Alias != "" && a.Image.Alias != ts.alias(ref) {
		a.Image = nil
	}
	return a
}
