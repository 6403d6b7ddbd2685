package transfers

import (
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxEnginePulls limits Use.Pulls, and maxNamesWithPulls the names that have any.
const maxEnginePulls, maxNamesWithPulls = 8, 1000

// An EnginePull is a pull whose client skips the layers that it has. It stays with its name until the node has the
// whole image or gives up, or the name is removed.
type EnginePull struct {
	Name      string             // in the record
	Client    string             // the user agent
	Ref       upstream.Ref       // the repository, as the client spelled it
	Role      access.Role        // a client's login is not kept
	Documents []image.Descriptor // the root, and the manifests that it lists
	Began     time.Time
	Last      time.Time // of the last request for a manifest

	// These are set once the pull has finished.
	Incomplete []image.Descriptor // manifests
	IsUpToDate bool               // the client has read no layer
	Attempts   int                // at completing it
}

// Root returns the digest of the pulled image.
func (e EnginePull) Root() digest.Digest { return e.Documents[0].Digest }

func (e EnginePull) isRepeatedBy(next EnginePull) bool {
	return e.Client == next.Client && e.Ref == next.Ref && e.Root() == next.Root()
}

// isContinuedBy reports whether next is only another request of e.
func (e EnginePull) isContinuedBy(next EnginePull) bool {
	return e.Incomplete == nil && e.Client == next.Client && e.Ref == next.Ref &&
		slices.ContainsFunc(e.Documents, func(d image.Descriptor) bool { return d.Digest == next.Root() })
}

// changePulls replaces the pulls of name, if that is in use. change may modify its argument.
func (r *recentImages) changePulls(name string, change func([]EnginePull) []EnginePull) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := usePrefix + name
	if img := r.byKey[key]; img.Use.State == NamePulled && (r.withPulls[key] || len(r.withPulls) < maxNamesWithPulls) {
		img.Use.Pulls = change(slices.Clone(img.Use.Pulls))
		r.byKey[key], r.withPulls[key] = img, true
	}
}

// RecordEnginePull notes that the engine's request req for the repository ref was answered with documents[0].
func (p *PullList) RecordEnginePull(req PullRequest, role access.Role, ref upstream.Ref, documents []image.Descriptor) {
	now := p.now()
	e := EnginePull{Client: req.Client, Ref: ref, Role: role, Documents: documents, Began: now, Last: now}
	e.Name = CanonicalName(p.nameInUse(req, ref.Name(), e.Root()))
	p.recent.changePulls(e.Name, func(all []EnginePull) []EnginePull {
		for i := range all {
			if all[i].isContinuedBy(e) {
				all[i].Last = now
				return all
			}
		}
		all = append(slices.DeleteFunc(all, e.isRepeatedBy), e)
		return all[max(0, len(all)-maxEnginePulls):]
	})
}

// nameInUse returns the name under which the record has req, a request for the manifest d of repo.
func (p *PullList) nameInUse(req PullRequest, repo string, d digest.Digest) string {
	if req.Peek || targetDigest(req.Target) == "" || p.imageHasBlob == nil {
		return req.Target
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, o := range p.clientPulls(clientOf(req.Client, req.From), repo) {
		if o.usedName != "" && p.imageHasBlob(digest.Digest(o.Digest), d) {
			return o.usedName
		}
	}
	return req.Target
}

// EnginePulls returns the Use.Pulls of all names.
func (p *PullList) EnginePulls() (all []EnginePull) {
	r := p.recent
	r.mu.Lock()
	defer r.mu.Unlock()
	for key := range r.withPulls {
		pulls := r.byKey[key].Use.Pulls
		if len(pulls) == 0 {
			delete(r.withPulls, key)
		}
		all = append(all, pulls...)
	}
	return all
}

// isCurrent reports whether recorded is e, without a further request.
func (e EnginePull) isCurrent(recorded EnginePull) bool {
	return e.isRepeatedBy(recorded) && e.Last.Equal(recorded.Last)
}

// UpdateEnginePull applies change to the record's e, and returns the result. ok is false if e has ended, or its client
// has sent another request.
func (p *PullList) UpdateEnginePull(e EnginePull, change func(*EnginePull)) (changed EnginePull, ok bool) {
	p.recent.changePulls(e.Name, func(all []EnginePull) []EnginePull {
		if i := slices.IndexFunc(all, e.isCurrent); i >= 0 {
			change(&all[i])
			changed, ok = all[i], true
		}
		return all
	})
	return changed, ok
}

// EndEnginePull removes e from the record, unless its client has sent another request.
func (p *PullList) EndEnginePull(e EnginePull) {
	p.recent.changePulls(e.Name, func(all []EnginePull) []EnginePull { return slices.DeleteFunc(all, e.isCurrent) })
}
