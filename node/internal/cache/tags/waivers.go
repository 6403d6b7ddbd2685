package tags

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/upstream"
)

// A member's waiver for a blob counts here for memberWaiverTTL. For memberWaiverHintTTL, members are then asked for the
// repository's other blobs too.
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

// Waivers supplies the fact [access.Requester.Waived]. See "Waivers" in the package comment.
type Waivers struct {
	deps     WaiversDeps
	patterns access.Patterns
	outages  *outageProber
	accepted *cache.LRU[string, acceptedLogin]
	received *cache.LRU[string, time.Time] // members' waivers, by HOST/REPO@DIGEST and by HOST/REPO
}

// NewWaivers returns the Waivers of a node that opens the given repositories in an outage.
func NewWaivers(patterns access.Patterns, deps WaiversDeps) *Waivers {
	client := probeClient{deps.Registries, deps.Answers, cache.New[string, acceptedLogin](maxRepositories)}
	return &Waivers{
		deps:     deps,
		patterns: patterns,
		outages:  newOutageProber(client),
		accepted: client.accepted,
		received: cache.New[string, time.Time](maxRepositories),
	}
}

// Stop cancels all probes.
func (w *Waivers) Stop() { w.outages.rounds.StopAll() }

// Opens reports whether this node's settings open a repository in an outage.
func (w *Waivers) Opens(repository string) bool { return w.patterns.Match(repository) }

// IsDown reports whether the last probes of ref's repository have shown an outage.
func (w *Waivers) IsDown(ref upstream.Ref) bool { return w.outages.isDown(ref) }

// ConfirmOutage probes ref's repository, and then calls IsDown.
func (w *Waivers) ConfirmOutage(ctx context.Context, ref upstream.Ref) bool {
	return w.outages.confirm(ctx, ref)
}

// IsDeciding reports whether probes may be about to open the repository HOST/REPO. Its clients should keep waiting.
func (w *Waivers) IsDeciding(repository string) bool {
	ref, err := upstream.ParseRef(repository)
	return err == nil && w.outages.isDeciding(ref)
}

// ProbeIfSilent starts the probes that a waiver for who would need, unless stop is called soon.
func (w *Waivers) ProbeIfSilent(ctx context.Context, who access.Requester, ref upstream.Ref) (stop func() bool) {
	return time.AfterFunc(outageProbeDelay, func() {
		if w.Concern(who, ref) {
			w.outages.confirm(ctx, ref)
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

// Cover reports whether role would get a waiver for ref.Digest in an outage.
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

// Apply returns who with a waiver for ref.Digest, if it needs one for a blob with these origins, and gets it.
func (w *Waivers) Apply(
	ctx context.Context, who access.Requester, ref upstream.Ref, origins ...access.Origin,
) access.Requester {
	waived := who
	waived.Waived = true
	allows := func(r access.Requester) bool { return access.Decide(r, ref.Repository(), origins...) == access.Allow }
	needsWaiver := !allows(who) && allows(waived)
	if needsWaiver && w.Cover(who.Role, ref) {
		who.Waived = w.outages.confirm(ctx, ref)
	}
	return who
}

// isForbidden reports whether the registry has forbidden ref.Digest, or every image that has it.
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
