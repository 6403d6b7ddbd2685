package overview

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/cache/tags"
)

// Machines without a node get only what a registry has shown to be public. For them a tag can also mean another image
// than for the members, if a mirror that "dockchain setup" has passed on gave the newest answer.

// askForServed returns, for each question, the outlooks on the image that served machines would get for its name. They
// are nil if those machines would get none. offers and outlooks are the members' answers so far.
func (r *Reader) askForServed(
	ctx context.Context, questions []question, offers, outlooks [][]outlook, withSite bool,
) ([][]outlook, error) {
	served := slices.Clone(outlooks)
	var others []question
	var places []int
	for i, q := range questions {
		if !q.Offer.Mirror || !concernsServed(outlooks[i]) {
			continue
		}
		var all []tags.Offer
		for _, o := range offers[i] {
			all = append(all, o.Offer)
		}
		switch d := tags.BestForOutsiders(all); d {
		case q.Digest:
		case "":
			served[i] = nil
		default:
			others = append(others, question{Name: q.Name, Digest: d})
			places = append(places, i)
		}
	}
	answers, _, err := r.askOutlooks(ctx, others, withSite)
	for i, a := range answers {
		served[places[i]] = a
	}
	return served, err
}

// concernsServed reports whether a member serves machines, and none knows that the image is private.
func concernsServed(outlooks []outlook) bool {
	return slices.ContainsFunc(outlooks, func(o outlook) bool { return o.Serves }) &&
		!slices.ContainsFunc(outlooks, func(o outlook) bool { return o.Private })
}

// failsForServed reports whether served machines would fail to get a platform that members get without a login. served
// is the result of askForServed for the image.
func (e evidence) failsForServed(served []outlook) bool {
	if !concernsServed(e.outlooks) {
		return false
	}
	return slices.ContainsFunc(e.platforms(), func(platform string) bool {
		isSent := func(o outlook) bool { return slices.Contains(o.ToMembers, platform) && !o.Waived }
		isPublic := func(o outlook) bool { return isSent(o) && !slices.Contains(o.Withheld, platform) }
		return slices.ContainsFunc(e.outlooks, isSent) && !slices.ContainsFunc(served, isPublic)
	})
}
