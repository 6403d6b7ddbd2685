package mirror

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
)

// A referrersAnswer is what a registry's referrers API has said to one requester. It is a refusal if it has no list,
// and isNotFound is false.
type referrersAnswer struct {
	list       *pulled.ReferrerList
	isNotFound bool
	// concernsNode means that the request had all the access that the node has. What others are refused, the node's
	// login or mirrors may still get.
	concernsNode bool
}

// applyTo updates rec with the answer.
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

// mergeReferrers returns the list to remember after the registry has sent next. last may be nil.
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

// referrersFacts are all that decides which part of a remembered list a requester gets, besides the record. The
// requester may pull the subject.
type referrersFacts struct {
	artifactType string
	isNode       bool                        // its requests have the node's login and mirrors
	mayReadList  bool                        // the origin of the list allows it
	mayRead      func(image.Descriptor) bool // it may pull this referrer from the cache
}

// recallReferrers returns the list that a requester gets in an outage, and the time of the registry's answer.
//
// A node with a login does not learn whether a list is public too. Those without the login then get only the referrers
// that they may pull anyway, as they get a tag whose image is public. That includes all that they have verified before.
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
	return readable, rec.List.Checked, len(readable) > 0 // an empty rest would claim that there are none
}
