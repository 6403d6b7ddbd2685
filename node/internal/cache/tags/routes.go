package tags

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/upstream"
)

// Routes says how this node reaches registries. Its methods are those of [upstream.Client].
type Routes interface {
	Alias(upstream.Ref) string
	Verifies(upstream.Ref) bool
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

// isUnverified reports whether somebody between this node and the registry could have chosen the answer for tag ref.
func (ts *Resolver) isUnverified(ref upstream.Ref) bool {
	last := ts.memory.get(canonicalTag(ref)).Image
	return (last != nil && last.Unverified || !ts.verifies(ref)) && !ts.isThisMachine(ref)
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

// answerFor returns what is known about tag ref, without an image that came from a former alias.
func (ts *Resolver) answerFor(ref upstream.Ref) answer {
	a := ts.memory.get(canonicalTag(ref))
	if a.Image != nil && a.Image.Alias != "" && a.Image.Alias != ts.alias(ref) {
		a.Image = nil
	}
	return a
}
