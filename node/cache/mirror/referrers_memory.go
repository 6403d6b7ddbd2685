package mirror

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// A referrersAnswer is what a registry's referrers API has said to one requester. It is a refusal if it has no list,
// and isNotFound is false.
type referrersAnswer struct {
	list       *pulled.ReferrerList
	isNotFound bool
	// concernsNode means that the request had all the access that the node has, so a refusal applies to everybody.
	// Otherwise the node's login or mirrors may still get the list that this requester was refused.
	concernsNode bool
}

// applyTo records the registry's answer a in rec, which is what the node remembers about one image's referrers.
func (a referrersAnswer) applyTo(rec *pulled.ReferrersRecord) {
	switch {
	case a.list != nil:
		rec.List = mergeReferrers(rec.List, *a.list)
		rec.NotFound = false
		isOpen := !access.ParseOrigin(a.list.Origin).NeedsLogin()
		if isOpen || !a.concernsNode {
			rec.HiddenFromOthers = false
		}
	case a.concernsNode:
		rec.List = nil
		rec.NotFound = a.isNotFound
	default:
		rec.HiddenFromOthers = true
		rec.NotFound = rec.NotFound || a.isNotFound
	}
}

// mergeReferrers returns the list to remember after the registry has sent next. last is the remembered list, or nil.
// Normally next replaces it. But if last is complete and next was filtered by artifact type, only the referrers of that
// type are replaced.
func mergeReferrers(last *pulled.ReferrerList, next pulled.ReferrerList) *pulled.ReferrerList {
	updatesOneType := last != nil && last.ArtifactType == "" && next.ArtifactType != ""
	if !updatesOneType {
		return &next
	}
	isReplaced := func(d image.Descriptor) bool { return d.ArtifactType == next.ArtifactType }
	return &pulled.ReferrerList{
		Manifests: append(slices.DeleteFunc(slices.Clone(last.Manifests), isReplaced), next.Manifests...),
		Origin:    access.Mix(access.ParseOrigin(last.Origin), access.ParseOrigin(next.Origin)).String(),
		Checked:   last.Checked,
	}
}

// referrersFacts describe a request for referrers to recallReferrers, which decides how much of a remembered list the
// requester gets. The caller has already checked that the requester may pull the image that they refer to.
type referrersFacts struct {
	artifactType string
	// isNode is set if the requester's requests use the node's login and mirrors.
	isNode bool
	// mayReadList is set if the list's origin lets the requester read all of it.
	mayReadList bool
	// mayRead reports whether the requester may pull a referrer from the cache.
	mayRead func(image.Descriptor) bool
}

// recallReferrers returns the remembered referrers that a requester gets in an outage, and the time of the registry's
// answer. ok is false if it gets no answer.
//
// If the node fetched the list with a login, it does not know whether the list is also public. A requester without that
// login then gets only the referrers that it may pull from the cache anyway, just as it gets a tag whose image is
// public. That includes every signature that it has verified before.
func recallReferrers(rec pulled.ReferrersRecord, f referrersFacts) (_ []image.Descriptor, checked time.Time, ok bool) {
	if rec.List == nil || (rec.HiddenFromOthers && !f.isNode) {
		return nil, time.Time{}, false
	}
	if rec.List.ArtifactType != "" && rec.List.ArtifactType != f.artifactType {
		return nil, time.Time{}, false
	}
	all := filterByArtifactType(rec.List.Manifests, f.artifactType)
	if f.mayReadList || len(all) == 0 {
		return all, rec.List.Checked, true
	}
	readable := slices.DeleteFunc(all, func(d image.Descriptor) bool { return !f.mayRead(d) })
	// If none is readable, give no answer. An empty list would claim that the image has no referrers.
	return readable, rec.List.Checked, len(readable) > 0
}
