package tags

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/machine"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/upstream"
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

// dependsOnNode reports whether who cannot get ref from a server whose certificate this node rejects.
func (ts *Resolver) dependsOnNode(who access.Requester, ref upstream.Ref) bool {
	// A node in a pod does not see its machine's containerd on loopback.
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

// Renamed says what ref's repository stands for on this machine. Only members with the same result share its tags.
func (ts *Resolver) Renamed(ref upstream.Ref) string {
	return ts.deps.Machine.Renamed(ref.Repository()) + ts.alias(ref)
}

// isDirect reports whether the answer for tag ref is that of the registry with this name, whatever mirrors are listed.
// last is the tag's newest image, or nil.
func (ts *Resolver) isDirect(ref upstream.Ref, last *pulled.TagRecord) bool {
	if ts.Renamed(ref) == "" {
		return true
	}
	cameFromAlias := last != nil && last.Alias != ""
	return !cameFromAlias && !ts.route(ref).IsAlias && ts.deps.Machine.Renamed(ref.Repository()) == ""
}

// aliasOfHeard returns the alias to record with a member's answer for tag ref. renamed and isDirect are that member's
// results. ok is false if the tag may stand for other images there.
func (ts *Resolver) aliasOfHeard(ref upstream.Ref, renamed string, isDirect bool) (alias string, ok bool) {
	if (isDirect || renamed == "") && ts.isDirect(ref, ts.answerFor(ref).Image) {
		return "", true
	}
	return ts.alias(ref), renamed == ts.Renamed(ref)
}

// answerFor returns what is known about tag ref, without an image that came from a former alias.
func (ts *Resolver) answerFor(ref upstream.Ref) answer {
	a := ts.memory.get(canonicalTag(ref))
	if a.Image != nil && a.Image.Alias != "" && a.Image.Alias != ts.alias(ref) {
		a.Image = nil
	}
	return a
}
