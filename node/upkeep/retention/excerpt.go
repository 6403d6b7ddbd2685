package retention

import (
	"maps"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// A releaseIndex finds releases in one author's log. Its maps hold positions in releases, oldest first.
type releaseIndex struct {
	releases  []release
	byTag     map[repoTag][]int
	byDigest  map[digest.Digest][]int
	bySubject map[string][]int // releases of referrers, by the [image.ReferrersTag] of their subject
	byRepo    map[string][]int // all other releases, by repository
}

func newReleaseIndex() *releaseIndex {
	return &releaseIndex{
		byTag:     map[repoTag][]int{},
		byDigest:  map[digest.Digest][]int{},
		bySubject: map[string][]int{},
		byRepo:    map[string][]int{},
	}
}

// update adds the new releases of a log that has only grown.
func (x *releaseIndex) update(releases []release) {
	for i := len(x.releases); i < len(releases); i++ {
		r := releases[i]
		x.byTag[r.repoTag()] = append(x.byTag[r.repoTag()], i)
		x.byDigest[r.digest] = append(x.byDigest[r.digest], i)
		if subject, _, _ := strings.Cut(r.tag, "."); image.IsBesideTag(r.tag) {
			x.bySubject[subject] = append(x.bySubject[subject], i)
		} else {
			x.byRepo[r.repo] = append(x.byRepo[r.repo], i)
		}
	}
	x.releases = releases
}

// An excerpt is the subset of an author's releases that decides whether a few given images are kept. A keeper uses it
// during a publish, so that the cost does not grow with the log. For the given images, wantedImages and replacedImages
// return the same result from the excerpt as from the whole log. For other images they may not.
type excerpt struct {
	log    *releaseIndex
	facts  wantedFacts
	images map[digest.Digest]bool // the images for which the excerpt gives the right result
	// positions are the indexes in log.releases of the releases in the excerpt.
	positions map[int]bool
	ranked    map[string][]int // the result of addRepo, by repository
	// isWhole is set if no subset is known to suffice, so that the excerpt is the whole log.
	isWhole bool
}

func newExcerpt(log *releaseIndex, f wantedFacts) *excerpt {
	return &excerpt{
		log:       log,
		facts:     f,
		images:    map[digest.Digest]bool{},
		positions: map[int]bool{},
		ranked:    map[string][]int{},
	}
}

// releases returns the releases that have been selected for e, oldest first.
func (e *excerpt) releases() (all []release) {
	if e.isWhole {
		return e.log.releases
	}
	for _, i := range slices.Sorted(maps.Keys(e.positions)) {
		all = append(all, e.log.releases[i])
	}
	return all
}

// addForecast adds the releases that are needed to predict what the follow rules would keep after a new release under
// names, each REPO:TAG. These are the subject of each name that is a referrer's tag, and the images that the new
// release could push beyond a rule's limit of tags.
func (e *excerpt) addForecast(names []string) {
	for _, name := range names {
		repo, tag, _ := strings.Cut(name, ":")
		e.addSubject(tag)
		for _, i := range e.addRepo(repo) {
			e.addImage(e.log.releases[i].digest)
		}
	}
}

// addWithReferrers adds the images roots, their referrers, and those of the referrers in turn.
func (e *excerpt) addWithReferrers(roots []digest.Digest) {
	seen := map[digest.Digest]bool{}
	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		d := queue[0]
		if seen[d] {
			continue
		}
		seen[d] = true
		e.addImage(d)
		for _, i := range e.log.byDigest[d] {
			queue = append(queue, e.facts.blobsOf(e.log.releases[i])...)
		}
		for _, i := range e.log.bySubject[image.ReferrersTag(d)] {
			queue = append(queue, e.log.releases[i].digest)
		}
	}
}

// addImage adds all releases of the image d, and the other releases that decide whether d is kept: the latest ones of
// the same tags, those that count towards a rule's limit in the same repositories, and those of d's subject if d is a
// referrer.
func (e *excerpt) addImage(d digest.Digest) {
	if e.images[d] {
		return
	}
	e.images[d] = true
	for _, i := range e.log.byDigest[d] {
		r := e.log.releases[i]
		e.positions[i] = true
		e.addTag(r.repoTag())
		e.addRepo(r.repo)
		e.addSubject(r.tag)
	}
}

// addSubject adds the image that tag refers to, if tag is a referrer's, such as sha256-HEX.sig. It also adds the images
// that contain that subject, such as an index that lists it as a platform.
func (e *excerpt) addSubject(tag string) {
	if !image.IsBesideTag(tag) {
		return
	}
	name, _, _ := strings.Cut(tag, ".")
	subject := digest.Digest(strings.Replace(name, "-", ":", 1))
	// A tag holds at most 64 hex digits, so a longer digest cannot be recovered from it. Use the whole log then.
	e.isWhole = e.isWhole || subject.Algorithm() != digest.SHA256
	for _, d := range append(e.facts.imagesWith(subject), subject) {
		e.addImage(d)
	}
}

// addTag adds the releases of a tag, from its current one back to the first that is unrevoked and completely stored. It
// returns their positions in the log.
func (e *excerpt) addTag(name repoTag) (added []int) {
	for _, i := range slices.Backward(e.log.byTag[name]) {
		e.positions[i], added = true, append(added, i)
		if e.isUsable(e.log.releases[i]) {
			break
		}
	}
	return added
}

func (e *excerpt) isUsable(r release) bool { return !r.revoked && e.facts.isHere(r, nil) }

// addRepo adds the releases that decide which of repo's tags are within the limits of the follow rules, and returns
// their positions in the log. For each rule with a limit, it adds matching tags, newest first, until enough of them are
// unrevoked and stored. The tag latest does not count towards a limit.
func (e *excerpt) addRepo(repo string) []int {
	ranked, isAdded := e.ranked[repo]
	all := e.log.byRepo[repo]
	if isAdded || len(all) == 0 {
		return ranked
	}
	// Always add the newest tag, so that the excerpt shows that repo has images and not only referrers.
	e.addTag(e.log.releases[all[len(all)-1]].repoTag())
	for _, rule := range e.facts.rules {
		for n, left := len(all)-1, rule.limitIn(repo); n >= 0 && left > 0; n-- {
			r := e.log.releases[all[n]]
			if history := e.log.byTag[r.repoTag()]; history[len(history)-1] != all[n] || !rule.matches(repo, r.tag) {
				continue
			}
			ranked = append(ranked, e.addTag(r.repoTag())...)
			if e.isUsable(r) && r.tag != image.DefaultTag {
				left--
			}
		}
	}
	e.ranked[repo] = ranked
	return ranked
}
