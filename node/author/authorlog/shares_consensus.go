package authorlog

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/upstream"
)

// TagConsensus is the image that a tag in an upstream registry pointed to, according to all the trusted people who
// seed that tag.
type TagConsensus struct {
	Root  ledger.Descriptor
	Since time.Time // date of the latest report that the tag points to this image
	Who   []string  // display names of the sharers
}

// Consensus returns the image that trusted people agree tag points to, or nil if none of them shares it or they
// disagree. said describes all shares, including untrusted ones, and is "" if there are none. Authors that only have
// an alias do not count, since an alias does not imply trust in what runs here. Nor does this node's own author, whose
// shares only repeat the registry.
func (shares Shares) Consensus(tag upstream.Ref) (agreed *TagConsensus, said string, err error) {
	all, more, err := shares.Of(tag.String())
	if err != nil || len(all) == 0 {
		return nil, "", err
	}
	shares.named.mu.Lock()
	people := slices.Clone(shares.named.people)
	shares.named.mu.Unlock()
	a := TagConsensus{}
	for _, s := range all {
		if s.Author == shares.deps.Me.ID || !slices.Contains(people, s.Author) || shares.deps.Validator.IsFrozen(s.Author) {
			continue
		}
		if len(a.Who) > 0 && s.Root().Digest != a.Root.Digest {
			return nil, Choices(tag, all, more), nil
		}
		a.Root, a.Who = s.Root(), append(a.Who, s.Called)
		if s.Created.After(a.Since) {
			a.Since = s.Created
		}
	}
	if len(a.Who) == 0 {
		return nil, Choices(tag, all, more), nil
	}
	return &a, Choices(tag, all, more), nil
}

// maxChoices limits the digests that [Choices] lists for an upstream tag, and the authors that it names for each.
const maxChoices = 5

// Choices returns text for the user that lists the digests reported for an upstream tag, and since when. sharers are
// the authors who seed the tag; trusted ones are named, and the others counted. more is the number of further authors
// not in sharers.
func Choices(tag upstream.Ref, sharers []Sharer, more int) string {
	type choice struct {
		root   digest.Digest
		known  []string
		others int
		since  time.Time
	}
	var all []choice
	for _, s := range sharers { // sorted: trusted first, then oldest first
		i := slices.IndexFunc(all, func(c choice) bool { return c.root == s.Root().Digest })
		if i < 0 {
			i, all = len(all), append(all, choice{root: s.Root().Digest, since: s.Created})
		}
		if s.Trusted && len(all[i].known) < maxChoices {
			all[i].known = append(all[i].known, s.Called)
		} else {
			all[i].others++
		}
		if s.Created.Before(all[i].since) {
			all[i].since = s.Created
		}
	}
	var words []string
	for _, c := range all[:min(len(all), maxChoices)] {
		who := c.known
		switch {
		case c.others == 1 && len(who) == 0:
			who = append(who, "1 person")
		case c.others > 0 && len(who) == 0:
			who = append(who, fmt.Sprintf("%d people", c.others))
		case c.others > 0:
			who = append(who, fmt.Sprintf("%d more", c.others))
		}
		words = append(words, fmt.Sprintf("%s@%s (%s, since %s)", tag.Name(), c.root, strings.Join(who, ", "), c.since.Format("2 January 2006")))
	}
	if left := len(all) - len(words); left > 0 || more > 0 {
		words = append(words, "and others")
	}
	return strings.Join(words, ", ")
}
