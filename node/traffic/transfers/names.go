package transfers

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// The record of names in use has each name that a container engine asked for, whether or not the node could serve it,
// and each name whose layers another client read. It has private names, so it is only for the owner and for members.

const (
	// UseWindow is how long a name stays in use after the last request for it.
	UseWindow = 7 * 24 * time.Hour
	usePrefix = "use/"
	// MaxUsedPlatforms limits Use.Platforms.
	MaxUsedPlatforms = 8
)

// A UseState says why a name is in the record.
type UseState string

// The states of a name.
const (
	NamePulled  UseState = "pulled"
	NamePinned  UseState = "pinned" // never saved here: pins have their own durable records
	NameRemoved UseState = "removed"
	nameUnused  UseState = "unused" // somebody looked at it, or it does not exist
)

// A Use is what the node knows about the use of a name.
type Use struct {
	State UseState `json:"state"`
	// Bypass is the kind of the [api.PullCause] with which the last request failed. The engine then asks the registry.
	Bypass string `json:"bypass,omitempty"`
	// Platforms are those that clients have pulled of the image PlatformsOf, the latest last.
	Platforms   []string      `json:"platforms,omitempty"`
	PlatformsOf digest.Digest `json:"platforms_of,omitempty"`
	// Pulls may have left the image incomplete. They are not saved, because a restart forgets what their clients read.
	Pulls []EnginePull `json:"-"`
	// Completed is the image whose missing layers the node has downloaded by itself.
	Completed digest.Digest `json:"completed,omitempty"`
}

// CanonicalName returns the one spelling of a name in another registry. Other names stay as they are.
func CanonicalName(name string) string {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return name
	}
	if ref.Digest == "" {
		ref.Tag = cmp.Or(ref.Tag, image.DefaultTag)
	}
	return ref.Repository() + strings.TrimPrefix(ref.String(), ref.Name())
}

// changeName applies change to the entry of name. A new entry is saved only if change gives it a state.
func (r *recentImages) changeName(name string, change func(*RecentImage)) {
	name = CanonicalName(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	img := r.byKey[usePrefix+name]
	img.Name = name
	change(&img)
	if img.Use.State != "" {
		r.byKey[img.key()], r.dirty[img.key()] = img, true
		r.trim()
	}
}

// names returns the entries whose names have this prefix.
func (r *recentImages) names(prefix string) (all []RecentImage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, img := range r.byKey {
		if img.Use.State != "" && strings.HasPrefix(img.Name, prefix) {
			all = append(all, img)
		}
	}
	return all
}

// Names returns the names that were pulled or removed within UseWindow, in no particular order. A name that the node
// has never served has no digest.
func (p *PullList) Names() []RecentImage {
	now := p.now()
	return slices.DeleteFunc(p.recent.names(""), func(img RecentImage) bool {
		return img.Use.State == nameUnused || now.Sub(img.At) >= UseWindow
	})
}

// NamesIn returns the names of a canonical HOST/REPO from within RecentTTL.
func (p *PullList) NamesIn(repository string) []RecentImage {
	return append(p.recent.names(repository+":"), p.recent.names(repository+"@")...)
}

// importNames fills an empty record from the pulls that an earlier version has saved.
func (p *PullList) importNames() {
	if len(p.recent.names("")) > 0 {
		return
	}
	for _, img := range p.Recent() {
		if img.Infohash == "" {
			img.Name, img.Use.State = CanonicalName(img.Name), NamePulled
			p.recent.add(img)
		}
	}
}

// recordServed notes that the node has resolved name to d. Unless isUse is set, that was only a look.
func (p *PullList) recordServed(name string, d digest.Digest, isUse bool) {
	p.recent.changeName(name, func(img *RecentImage) {
		switch {
		case isUse:
			img.Digest, img.At, img.Use.State = d, p.now().UTC(), NamePulled
		case img.Use.State == "":
			img.At, img.Use.State = p.now().UTC(), nameUnused
		}
		img.Digest, img.Use.Bypass = cmp.Or(img.Digest, d), ""
	})
}

// recordPull is recordServed for the name with which o began. The caller holds mu.
func (p *PullList) recordPull(o *TrackedPull, isUse bool) {
	if o.usedName != "" || o.Digest == "" || o.Client == SelfClient {
		return
	}
	name, d := p.resolvedName(clientID{o.Client, o.machine}, o.repo, o.Name, digest.Digest(o.Digest))
	if isUse {
		o.usedName = name
	}
	// Clients find the digest of a signature or an SBOM through its image, so only that image's name is in use.
	isPartOfImage := targetDigest(name) != "" && p.isAttachment(d)
	p.recordServed(name, d, isUse && !isPartOfImage)
}

// resolvedName returns the name and root digest of the client's latest tag lookup that contains manifest d. If
// there is none, or target is a tag, it returns target and d. The caller holds mu.
func (p *PullList) resolvedName(who clientID, repo, target string, d digest.Digest) (string, digest.Digest) {
	if targetDigest(target) != "" && p.imageHasBlob != nil {
		for _, l := range slices.Backward(p.tagLookups) {
			if l.matches(who, repo, p.now()) && p.imageHasBlob(l.digest, d) {
				return l.name, l.digest
			}
		}
	}
	return target, d
}

// RecordBypass notes that the node could not resolve the name in req, whose repository is repo.
func (p *PullList) RecordBypass(req PullRequest, repo string, err error) {
	if !storesImages(req.Client) || p.asksForPart(req, repo) {
		return
	}
	kind := kindOf(err)
	p.recent.changeName(req.Target, func(img *RecentImage) {
		switch {
		case kind != api.CauseNotFound:
			img.At, img.Use.State, img.Use.Bypass = p.now().UTC(), NamePulled, kind
		case img.Use.Bypass != "" && img.Digest == "":
			img.Use = Use{State: nameUnused}
		}
	})
}

// asksForPart reports whether req is for a manifest of an image that its client has asked for by another request.
func (p *PullList) asksForPart(req PullRequest, repo string) bool {
	if req.Peek || targetDigest(req.Target) == "" {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	isResolved := func(o *TrackedPull) bool { return o.Digest != "" }
	return EngineOf(req.Client) != OtherEngine || // containerd resolves each name with HEAD
		slices.ContainsFunc(p.clientPulls(clientOf(req.Client, req.From), repo), isResolved)
}

// AddPlatforms notes that a client has pulled these platforms of the image root.
func (u *Use) AddPlatforms(root digest.Digest, platforms []string) {
	for _, platform := range platforms {
		if u.PlatformsOf != root {
			u.Platforms, u.PlatformsOf = nil, root
		}
		if !slices.Contains(u.Platforms, platform) {
			all := append(slices.Clip(u.Platforms), truncate(platform, 64))
			u.Platforms = all[max(0, len(all)-MaxUsedPlatforms):]
		}
	}
}

// RecordPlatforms applies [Use.AddPlatforms] to name.
func (p *PullList) RecordPlatforms(name string, root digest.Digest, platforms []string) {
	p.recent.changeName(name, func(img *RecentImage) { img.Use.AddPlatforms(root, platforms) })
}

// RecordCompleted sets Use.Completed.
func (p *PullList) RecordCompleted(name string, root digest.Digest) {
	p.recent.changeName(name, func(img *RecentImage) { img.Use.Completed = root })
}

// RemoveName ends the use of name, until a client asks for it again.
func (p *PullList) RemoveName(name string) {
	p.recent.changeName(name, func(img *RecentImage) {
		img.At, img.Use = p.now().UTC(), Use{State: NameRemoved, Platforms: img.Use.Platforms}
	})
}
