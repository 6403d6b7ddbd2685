package overview

import (
	"context"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/tags"
)

// An open page asks for the overview every ten seconds, and judging an image takes a dry run of its pull. So the
// overview of a node without a site remembers the verdicts that follow from the stored data alone, until that changes.

// A verdict is the forecast for one image.
type verdict struct {
	image         api.ImageAtRisk // its Reason is "" if it is safe
	lacksMetadata bool
	isStable      bool // it holds until the stored data changes
}

// A verdictKey has all that the overview's verdict takes from a usedImage.
type verdictKey struct {
	name, pulledOn, bypass, bypassOn string
	digest                           digest.Digest
}

func (u usedImage) key() verdictKey {
	return verdictKey{u.Name, strings.Join(u.PulledOn, " "), u.Bypass, u.BypassOn, u.Digest}
}

type verdictTable = memo.Table[verdictKey, verdict]

// knownVerdicts returns nil in a site, whose members' data can change at any time.
func (r *Reader) knownVerdicts() *verdictTable {
	if r.deps.Site.HasSecret() {
		return nil
	}
	return r.verdicts.At(r.deps.Version())
}

// verdictsOn returns the verdict on each image. It judges those that are not known, and adds the stable ones to known.
func (r *Reader) verdictsOn(
	ctx context.Context, used []usedImage, withSite bool, known *verdictTable,
) (_ []verdict, missed int, _ error) {
	all := make([]verdict, len(used))
	var unknown []usedImage
	var places []int
	for i, u := range used {
		v, ok := known.Get(u.key())
		if !ok {
			unknown, places = append(unknown, u), append(places, i)
		}
		all[i] = v
	}
	judged, missed, err := r.judgeAll(ctx, unknown, withSite)
	if err != nil {
		return nil, 0, err
	}
	for i, v := range judged {
		all[places[i]] = v
		if v.isStable && ctx.Err() == nil { // a lookup that was canceled finds nothing
			known.Set(used[places[i]].key(), v)
		}
	}
	return all, missed, nil
}

// isStable reports whether this node's outlook on an image of another registry follows from the stored data alone. It
// does not if logins, waivers, the clients' mirror settings or the expiry of keys can change it.
func (e evidence) isStable(offer tags.Offer) bool {
	o := e.outlooks[0]
	isHeld := len(e.holders) > 0
	isOpenToAll := isHeld == (o.ToMembers != nil) && slices.Equal(o.ToMembers, o.ToClients)
	mayFailForServed := o.Serves && len(o.Withheld) > 0
	needsLogin := !isOpenToAll || mayFailForServed || o.Waived || offer.Waived
	isFromMirror := offer.Mirror || offer.Alias != ""
	return o.Obstacle == "" && !o.HasRule && !needsLogin && !isFromMirror
}
