package tags

import (
	"net/http"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// A waiver serves private images without a login, so it must ignore refusals that only mean "log in first". But it must
// not serve an image that the registry has forbidden or deleted for everybody. A ban records the second kind: a refusal
// or deletion that is explained neither by a missing login nor by one client's own login. It applies even under a
// waiver, and ends when the registry serves the same name to anybody.

// imageBan returns the refusal by which the registry has forbidden an image to everybody, or nil. a must be the answer
// about that image's digest.
func (a answer) imageBan() *refusal {
	if a.Ban == nil && a.Anonymous == nil {
		return a.Node // earlier versions saved only this
	}
	return a.Ban
}

// countsForAll reports whether res, the registry's negative response about digest d, applies to everybody. It does not
// if the requester's credentials, or their absence, could explain it.
func (ts *Resolver) countsForAll(who access.Requester, ref upstream.Ref, d digest.Digest, res response.Error) bool {
	switch {
	case res.Status == http.StatusPreconditionFailed:
		return true
	case who.Login.IsFor(ref.Repository()):
		return false
	}
	return ts.usesLogin(who, ref) || ts.deps.Source.IsOpenIn(ref, d) // many registries say 403 or 404 instead of 401
}

// recordBan updates the ban of image ref.Digest after a request with the result err. A ban is a refusal by which the
// registry forbids the image to everybody. Such a refusal begins the ban, and a success ends it.
func (ts *Resolver) recordBan(who access.Requester, ref upstream.Ref, err error) {
	var ban *refusal
	switch res := response.Of(err); {
	case err == nil:
	case outcomeOf(err) != refused, !res.Forbids(), res.FromTokenServer, response.HostOf(err).IsStorage:
		return
	case !ts.countsForAll(who, ref, ref.Digest, res):
		return
	case !ts.deps.Source.HasOrigin(ref.Digest): // bans of made-up digests must not evict real answers
		return
	default:
		ban = &refusal{At: ts.deps.Clock.Now()}
	}
	isChanged := ts.memory.change(imageName(ref, ref.Digest), func(a *answer) { a.Ban = ban })
	if isChanged {
		ts.memory.write(kv.MakeRoom)
	}
}

// recordTagBan records tag ref and its last known image as forbidden even under a waiver, if the registry's negative
// answer, got, applies to everybody.
func (ts *Resolver) recordTagBan(who access.Requester, ref upstream.Ref, sentAt time.Time, got result) {
	var d digest.Digest
	if last := ts.memory.get(canonicalTag(ref)).Image; last != nil {
		d = last.Root.Digest
		ts.recordBan(who, access.WithDigest(ref, d), got.err)
	}
	res, isMissing := response.Of(got.err), got.outcome == missing
	isDeleted := isMissing && !res.FromMirror
	concernsTag := (res.Forbids() || isDeleted) && !res.FromTokenServer
	if concernsTag && ts.countsForAll(who, ref, d, res) {
		ts.memory.change(canonicalTag(ref), func(a *answer) { a.Ban = &refusal{At: sentAt, Missing: isMissing} })
	}
}

// recallWaived returns the newest image of tag ref and the refusal that applies under a waiver. Each may be nil. For a
// private image, only a ban applies, which is a refusal to everybody. For a public one, a newer ordinary refusal does
// too.
func (ts *Resolver) recallWaived(ref upstream.Ref) (*pulled.TagRecord, *refusal) {
	a := ts.answerFor(ref)
	if a.Image == nil {
		return nil, a.Ban
	}
	refusals := []*refusal{a.Ban}
	if a.Image.Anonymous {
		refusals = append(refusals, a.refusalFor(false))
	}
	for _, r := range refusals {
		if r != nil && !r.At.Before(a.Image.Checked) {
			return a.Image, r
		}
	}
	return a.Image, ts.memory.get(imageName(ref, a.Image.Root.Digest)).imageBan()
}

// IsBanned reports whether ref's registry has forbidden image d.
func (ts *Resolver) IsBanned(ref upstream.Ref, d digest.Digest) bool {
	return ts.memory.get(imageName(ref, d)).imageBan() != nil
}
