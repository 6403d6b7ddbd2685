package overview

import (
	"cmp"
	"slices"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// unsigned is the obstacle of a signature rule.
const unsigned tags.Obstacle = "unsigned"

// unconfirmed is the obstacle of an image that is cached, but not known to belong to the named repository.
const unconfirmed tags.Obstacle = "unconfirmed"

// obstacles are in the order in which they must be removed.
var obstacles = []tags.Obstacle{
	tags.Blocked, tags.Deleted, tags.Refused, unconfirmed, tags.NeedsLogin, tags.OtherImage, unsigned,
}

// evidence is what the members have said about one image.
type evidence struct {
	image    usedImage
	holders  []api.CacheHolder
	offered  []string  // see listing.Holders
	outlooks []outlook // this node's first
	hasSite  bool
}

// judge returns the image with the reason why it is at risk, which is "" if it is safe.
func (e evidence) judge() api.ImageAtRisk {
	u := e.image
	needed := slices.DeleteFunc(slices.Clone(e.offered), func(p string) bool { return !slices.Contains(u.PulledOn, p) })
	img := api.ImageAtRisk{Name: u.Name, Digest: u.Digest, LastUsed: u.At, Fails: true}
	img.Platform, img.Holders = scarcestPlatform(e.holders, needed)
	if u.Bypass == transfers.CauseCertificate || (u.Bypass != "" && len(img.Holders) == 0) {
		if img.Reason, img.Fix = explainBypass(u); u.BypassOn != "" {
			img.Reason += " (on " + u.BypassOn + ")"
		}
		return img
	}
	if len(img.Holders) == 0 && len(e.outlooks) > 0 && e.outlooks[0].Obstacle == tags.Blocked {
		img.Reason, img.Fix = explain(tags.Blocked, u.Name, u.id().Repository)
		return img
	}
	if len(img.Holders) == 0 {
		img.Reason, img.Fix = "no complete copy", "dockchain pin "+u.Name+platformFlag(img.Platform)
		return img
	}
	if held := e.platforms(); u.Required != nil && !suits(held, *u.Required) {
		img.Platform, img.Holders = image.FormatPlatform(*u.Required), []string{}
		img.Reason = "it is cached only for " + strings.Join(firstN(held, 3), ", ")
		img.Fix = "use an image that has this platform, and run dockchain pin NAME" + platformFlag(img.Platform)
		return img
	}
	senders := len(img.Holders)
	if repository := u.id().Repository; repository != "" {
		for _, platform := range e.platforms() {
			if obstacle, members := e.worstObstacle(platform); obstacle != "" {
				img.Reason, img.Fix = explain(obstacle, u.Name, repository)
				if e.hasSite && len(members) < len(e.outlooks) {
					img.Reason += " (on " + strings.Join(firstN(members, 3), ", ") + ")"
				}
				return img
			}
			if n, _ := e.senders(platform); n > 0 {
				senders = min(senders, n)
			}
		}
	}
	if img.Fails = false; senders == 1 && e.hasSite {
		img.Reason, img.Fix = "only on "+img.Holders[0], copyFix+u.Name
		if len(img.Holders) > 1 {
			img.Reason = "only one member would pass it on"
			_, img.Fix = explain(tags.NeedsLogin, u.Name, u.id().Repository)
		}
	}
	return img
}

const copyFix = "set site_copies to 2, or run dockchain preheat --site "

// onlyOneWithTag returns the name of a member if the site would lose the image's tag with it.
func (e evidence) onlyOneWithTag(offers []outlook) string {
	offers = slices.DeleteFunc(slices.Clone(offers), func(o outlook) bool { return o.Offer.Digest != e.image.Digest })
	needsOffer := slices.ContainsFunc(e.outlooks, func(o outlook) bool { return o.ToClients == nil || o.NeedsOffer })
	if len(offers) != 1 || !needsOffer {
		return ""
	}
	return nameOf(offers[0].member)
}

// lacksMetadata reports whether the image's index lists a manifest or config that none of its holders has.
func (e evidence) lacksMetadata() bool {
	var lacks []int
	for _, o := range e.outlooks {
		if lacks == nil {
			lacks = slices.Clone(o.Lacks)
		} else if o.Lacks != nil {
			lacks = slices.DeleteFunc(lacks, func(i int) bool { return !slices.Contains(o.Lacks, i) })
		}
	}
	return len(lacks) > 0
}

func explainBypass(u usedImage) (reason, fix string) {
	const bypassed = "it bypassed the node"
	orRemove := "; if you do not need it, dockchain rm " + u.Name
	switch u.Bypass {
	case api.CauseDenied, transfers.CauseHelper:
		host, _, _ := strings.Cut(u.Name, "/")
		return bypassed + ": it is private or misspelt",
			"run docker login " + host + " as the node's user, and pull it again" + orRemove
	case transfers.CauseCertificate:
		return bypassed + ", which cannot verify its registry", "run dockchain setup, and pull it again" + orRemove
	case transfers.CauseUnknownHost:
		return bypassed + ", which cannot find its registry", "run dockchain setup, and pull it again" + orRemove
	}
	return bypassed + ", which could not get it", "dockchain pin " + u.Name + orRemove
}

func platformFlag(platform string) string {
	if platform == "" {
		return ""
	}
	return " --platform " + platform
}

// platforms returns those that a member holds, in the form of [tags.Whole].
func (e evidence) platforms() (all []string) {
	for _, h := range e.holders {
		all = union(all, h.Platforms)
	}
	if all == nil {
		return []string{""}
	}
	return all
}

// suits reports whether one of the held platforms runs on want. An artifact, whose platform is "", suits all.
func suits(held []string, want ocispec.Platform) bool {
	return slices.ContainsFunc(held, func(name string) bool {
		have, _ := image.ParsePlatform(name)
		return name == "" || image.RunsOn(have, want)
	})
}

// senders counts the members that would send a platform to the others, and reports whether all need a waiver. A
// holder that has sent no outlook counts.
func (e evidence) senders(platform string) (n int, needWaiver bool) {
	needWaiver = true
	for _, o := range e.outlooks {
		if slices.Contains(o.ToMembers, platform) {
			n, needWaiver = n+1, needWaiver && o.Waived
		}
	}
	for _, h := range e.holders {
		if !h.Self && !slices.ContainsFunc(e.outlooks, func(o outlook) bool { return o.member.Peer == h.Peer }) {
			n, needWaiver = n+1, false
		}
	}
	return n, needWaiver
}

// worstObstacle returns the first of obstacles that pulls of a platform would meet, and on which members.
func (e evidence) worstObstacle(platform string) (tags.Obstacle, []string) {
	senders, needWaiver := e.senders(platform)
	isSigned := slices.ContainsFunc(e.outlooks, func(o outlook) bool { return o.HasRule && !o.Unsigned })
	members := map[tags.Obstacle][]string{}
	for _, o := range e.outlooks {
		obstacle := o.Obstacle
		if slices.Contains(o.ToClients, platform) {
			obstacle = ""
		} else if senders == 0 && o.Unconfirmed {
			obstacle = cmp.Or(obstacle, unconfirmed)
		} else if senders == 0 || (needWaiver && o.NoWaivers) {
			obstacle = cmp.Or(obstacle, tags.NeedsLogin)
		}
		if o.Unsigned && !isSigned { // members exchange signatures
			obstacle = cmp.Or(obstacle, unsigned)
		}
		members[obstacle] = append(members[obstacle], nameOf(o.member))
	}
	for _, obstacle := range obstacles {
		if members[obstacle] != nil {
			return obstacle, slices.Sorted(slices.Values(members[obstacle]))
		}
	}
	return "", nil
}

func explain(o tags.Obstacle, name, repository string) (reason, fix string) {
	switch o {
	case tags.Blocked:
		return "it is blocked", "dockchain unblock " + name
	case tags.Deleted:
		return "the registry has deleted the tag", "use another tag, or the image's digest"
	case tags.Refused:
		return "the registry has refused it", "get access at the registry, and pull it again"
	case tags.OtherImage:
		return "the tag would mean another image, or none", "dockchain preheat --site " + name
	case unconfirmed:
		return "its registry has not confirmed that the repository has this digest", "pull it again"
	case unsigned:
		return "the cached signatures do not satisfy your rule", "dockchain verify " + name
	}
	return "it needs a login, which nobody can check in an outage",
		"add " + repository + " to open_in_outage (chart: openInOutage) on all members, and check logins_for"
}

// rankOf orders images without a holder before others that fail, and those before the rest.
func rankOf(i api.ImageAtRisk) int {
	if i.Fails {
		return min(len(i.Holders), 1)
	}
	return 2
}
