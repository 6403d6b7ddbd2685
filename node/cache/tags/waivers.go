package tags

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// After a member has given this node a waiver for a blob, local clients may use it for memberWaiverTTL. For
// memberWaiverHintTTL, the node also expects that members may give waivers for the repository's other blobs, and asks
// them.
const memberWaiverTTL, memberWaiverHintTTL = time.Minute, time.Hour

// maxRepositories limits each cache of outages and of members' waivers.
const maxRepositories = 10_000

// WaiversDeps are the dependencies of [Waivers].
type WaiversDeps struct {
	Registries access.Registries // nil if the node is offline
	Restricted *access.Repositories
	Answers    *Answers
	Pulled     *pulled.Index
}

// Waivers decides when a requester may read a private blob without a login, which sets [access.Requester.Waived]. See
// "Waivers" in the package comment.
type Waivers struct {
	deps     WaiversDeps
	patterns access.Patterns
	outages  *outageProber
	confirm  func(context.Context, upstream.Ref) bool // that of outages, except in a dry run
	accepted *lru.LRU[string, acceptedLogin]
	received *lru.LRU[string, time.Time] // members' waivers, by HOST/REPO@DIGEST and by HOST/REPO
}

// NewWaivers returns the Waivers of a node that, in an outage, gives waivers for the repositories that match patterns.
func NewWaivers(patterns access.Patterns, deps WaiversDeps) *Waivers {
	client := probeClient{
		registries: deps.Registries,
		restricted: deps.Restricted,
		answers:    deps.Answers,
		accepted:   lru.New[string, acceptedLogin](maxRepositories),
	}
	outages := newOutageProber(client)
	return &Waivers{
		deps:     deps,
		patterns: patterns,
		outages:  outages,
		confirm:  outages.confirm,
		accepted: client.accepted,
		received: lru.New[string, time.Time](maxRepositories),
	}
}

// Stop cancels all probes.
func (w *Waivers) Stop() { w.outages.rounds.StopAll() }

// Opens reports whether this node's settings allow waivers for repository in an outage.
func (w *Waivers) Opens(repository string) bool { return w.patterns.Match(repository) }

// IsDown reports whether the last probes of ref's repository have shown an outage.
func (w *Waivers) IsDown(ref upstream.Ref) bool { return w.outages.isDown(ref) }

// ConfirmOutage probes ref's repository, and reports whether it is down.
func (w *Waivers) ConfirmOutage(ctx context.Context, ref upstream.Ref) bool {
	return w.confirm(ctx, ref)
}

// IsDeciding reports whether probes of the repository HOST/REPO have just begun, and may soon lead to a waiver. Its
// clients should keep waiting.
func (w *Waivers) IsDeciding(repository string) bool {
	ref, err := upstream.ParseRef(repository)
	return err == nil && w.outages.isDeciding(ref)
}

// ProbeIfSilent starts probing ref's repository after outageProbeDelay, if the requester could get a waiver there. A
// waiver is then ready sooner if the registry stays silent. Call stop when the request ends.
func (w *Waivers) ProbeIfSilent(ctx context.Context, who access.Requester, ref upstream.Ref) (stop func() bool) {
	return time.AfterFunc(outageProbeDelay, func() {
		if w.Concern(who, ref) {
			w.confirm(ctx, ref)
		}
	}).Stop
}

// rememberLogin keeps who's login for the probes, once the registry has let it read the manifest ref.Digest.
func (w *Waivers) rememberLogin(who access.Requester, ref upstream.Ref) {
	if who.Login.IsFor(ref.Repository()) && w.Concern(who, ref) {
		w.accepted.Set(ref.Repository(), acceptedLogin{who.Identity(), ref.Digest})
	}
}

// Receive records that a member has waived the login for blob d of repository.
func (w *Waivers) Receive(repository string, d digest.Digest) {
	w.received.Set(repository, time.Now())
	w.received.Set(repository+"@"+d.String(), time.Now())
}

// Concern reports whether who may get waivers for some blobs of ref's repository, from this node or a member.
func (w *Waivers) Concern(who access.Requester, ref upstream.Ref) bool {
	at, _ := w.received.Get(ref.Repository())
	return who.Role == access.Local && (w.patterns.Match(ref.Repository()) || time.Since(at) < memberWaiverHintTTL)
}

// Cover reports whether a requester with the given role would get a waiver for ref.Digest in an outage. It does not
// check that there is one.
func (w *Waivers) Cover(role access.Role, ref upstream.Ref) bool {
	isOpen := w.patterns.Match(ref.Repository())
	switch role {
	case access.Member:
		return isOpen && !w.isForbidden(ref)
	case access.Local:
		at, _ := w.received.Get(imageName(ref, ref.Digest))
		return (isOpen || time.Since(at) < memberWaiverTTL) && !w.isForbidden(ref)
	}
	return false
}

// Apply returns the requester with Waived set if three things hold: only a waiver would let it read a blob with these
// origins, a waiver covers ref.Digest, and probes confirm an outage. It may wait for those probes.
func (w *Waivers) Apply(
	ctx context.Context, who access.Requester, ref upstream.Ref, origins ...access.Origin,
) access.Requester {
	waived := who
	waived.Waived = true
	allows := func(r access.Requester) bool { return access.Decide(r, ref.Repository(), origins...) == access.Allow }
	needsWaiver := !allows(who) && allows(waived)
	if needsWaiver && w.Cover(who.Role, ref) {
		who.Waived = w.confirm(ctx, ref)
	}
	return who
}

// isForbidden reports whether the registry has banned ref.Digest itself, or every cached image that contains it.
func (w *Waivers) isForbidden(ref upstream.Ref) bool {
	parentsOf := w.parentsIn(ref)
	seen := map[digest.Digest]bool{} // nested indexes may list a document many times
	var isAllowed func(digest.Digest) bool
	isAllowed = func(d digest.Digest) bool {
		if seen[d] {
			return false
		}
		seen[d] = true
		parents := parentsOf(d)
		return w.deps.Answers.get(imageName(ref, d)).imageBan() == nil &&
			(parents == nil || slices.ContainsFunc(parents, isAllowed))
	}
	return !isAllowed(ref.Digest)
}

// parentsIn returns a function that finds the manifests and indexes of ref's repository that list a blob.
func (w *Waivers) parentsIn(ref upstream.Ref) func(digest.Digest) []digest.Digest {
	names := []string{ref.Name(), ref.Repository()}
	for _, other := range w.deps.Restricted.All() {
		if other.Repository() == ref.Repository() {
			names = append(names, other.Name())
		}
	}
	names = slices.Compact(names)
	return func(d digest.Digest) (parents []digest.Digest) {
		for _, name := range names {
			parents = append(parents, w.deps.Pulled.IndexesWith(name, d)...)
			for _, m := range w.deps.Pulled.ManifestsWith(name, d) {
				parents = append(parents, m.Digest)
			}
		}
		return parents
	}
}
