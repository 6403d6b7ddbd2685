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

// TagConsensus is what a tag of another registry was by the word of people.
type TagConsensus struct {
	Root  ledger.Descriptor
	Since time.Time // the day on which one of them said so last
	Who   []string  // as this user calls them
}

// Consensus asks the people whom this user trusts what a tag was. It is nil where none of them
// shares it, or they say different things. Said tells who says what, strangers too, and is ""
// where nobody shares it. A mere name for an author is no trust in what is run here, and what
// this node's own author shares, this node had from the registry.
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

// maxChoices bounds the images that are told where somebody has to choose, and the names of
// those who speak for one.
const maxChoices = 5

// Choices tells which images a tag is said to be, by whom and since when: those whom this user
// trusts by name, and how many others.
func Choices(tag upstream.Ref, sharers []Sharer, more int) string {
	type choice struct {
		root   digest.Digest
		known  []string
		others int
		since  time.Time
	}
	var all []choice
	for _, s := range sharers { // who is trusted comes first, and who said it first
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
