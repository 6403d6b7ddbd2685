package overview

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// A forecast asks all members twice: for their offers, and then for their outlooks on the newest offer.
//
//	outlook  {"images":[{"name":"quay.io/org/app:1"}]}                       → {"images":[{"offer":{…}}]}
//	         {"images":[{"name":"quay.io/org/app:1","digest":…,"offer":…}]}  → {"images":[{"members":["linux/amd64"]}]}
type (
	outlookRequest struct {
		Images []question `json:"images"`
	}
	question struct {
		Name   string        `json:"name"`
		Digest digest.Digest `json:"digest,omitempty"` // "" asks for the offer
		Offer  tags.Offer    `json:"offer,omitzero"`
	}
	outlookResponse struct {
		Images []outlook `json:"images"`
	}
	outlook struct {
		tags.Outlook
		Offer tags.Offer `json:"offer,omitzero"`
		// Pinned is the earlier release that the member would serve for a published tag whose current one it lacks.
		Pinned digest.Digest `json:"pinned,omitempty"`
		// HasRule means that the image needs signatures on that member, and Unsigned that it stores too few.
		HasRule  bool `json:"rule,omitempty"`
		Unsigned bool `json:"unsigned,omitempty"`
		// Serves means that the member serves machines without a node. Private means that it knows that the registry
		// refuses them this image.
		Serves  bool `json:"serves,omitempty"`
		Private bool `json:"private,omitempty"`

		member api.SiteMember // without a Peer for this node
	}
)

// maxOutlookRequest keeps a request within what members forward, in bytes.
const maxOutlookRequest = 30 << 10

func decodeOutlookRequest(b []byte) (q outlookRequest, err error) {
	isValid := func(q *question) bool { return isOptionalDigest(q.Digest) }
	if json.Unmarshal(b, &q) != nil || !checkAll(q.Images, api.MaxHolderQuery, isValid) {
		return outlookRequest{}, fmt.Errorf("%w: invalid request for outlooks", api.ErrMalformed)
	}
	return q, nil
}

// decodeOutlookResponse decodes the response to n questions.
func decodeOutlookResponse(b []byte, n int) (a outlookResponse, err error) {
	isValid := func(o *outlook) bool {
		public := o.Offer.ForOutsiders
		hasValidOffers := isOffer(o.Offer) && (public == nil || isOffer(*public))
		hasValidAnswers := hasValidOffers && isOptionalDigest(o.Pinned)
		return hasValidAnswers && isObstacle(o.Obstacle) && len(o.Lacks) <= listing.MaxLacking
	}
	if json.Unmarshal(b, &a) != nil || len(a.Images) != n || !checkAll(a.Images, n, isValid) {
		return outlookResponse{}, fmt.Errorf("%w: a member sent invalid outlooks", api.ErrMalformed)
	}
	return a, nil
}

func isOffer(o tags.Offer) bool {
	return isOptionalDigest(o.Digest) && o.Age >= 0 && isObstacle(o.Refusal)
}

func isOptionalDigest(d digest.Digest) bool { return d == "" || image.CheckDigest(d) == nil }
func isObstacle(o tags.Obstacle) bool       { return o == "" || slices.Contains(obstacles, o) }

func (r *Reader) handleOutlook(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	q, err := decodeOutlookRequest(req)
	if err != nil {
		return nil, err
	}
	var a outlookResponse
	for _, one := range q.Images {
		a.Images = append(a.Images, r.outlook(ctx, one))
	}
	return peers.Encode(a), nil
}

// outlook answers q for this node.
func (r *Reader) outlook(ctx context.Context, q question) (o outlook) {
	switch ref, err := upstream.ParseRef(q.Name); {
	case err != nil && q.Digest == "":
		o.Pinned = r.deps.PinnedInOutage(ctx, q.Name)
	case err != nil: // a published image needs no registry
	case q.Digest == "":
		o.Offer = r.deps.Forecaster.Offer(ctx, ref)
	default:
		o.Outlook = r.deps.Forecaster.Outlook(ctx, ref, q.Digest, q.Offer)
		o.HasRule, o.Unsigned = r.deps.CheckRules(ctx, q.Name, q.Digest)
		o.Serves, o.Private = r.deps.ServesMachines, r.deps.IsPrivate(ref, q.Digest)
	}
	return o
}

// askOutlooks returns the answers of this node and the members to each question, and how many members gave none.
func (r *Reader) askOutlooks(
	ctx context.Context, questions []question, withSite bool,
) (all [][]outlook, missed int, _ error) {
	for _, q := range questions {
		own := r.outlook(ctx, q)
		own.member.Name = r.deps.Machine
		all = append(all, []outlook{own})
	}
	if !withSite {
		return all, 0, nil
	}
	var g errgroup.Group
	missedFrom := make([]int, len(questions)+1)
	for next := 0; next < len(questions); {
		first, batch := next, firstBatch(questions[next:])
		next += len(batch)
		accept := func(from api.SiteMember, b []byte) error {
			a, err := decodeOutlookResponse(b, len(batch))
			for i, o := range a.Images {
				o.member = from
				all[first+i] = append(all[first+i], o)
			}
			return err
		}
		g.Go(func() error {
			silent, err := r.deps.Site.AskMembers(ctx, peers.OpOutlook, peers.Encode(outlookRequest{batch}), accept)
			hasLeft := func(m api.SiteMember) bool { return m.Reason == site.ReasonLeft }
			missedFrom[first] = len(slices.DeleteFunc(silent, hasLeft))
			return err
		})
	}
	err := g.Wait()
	return all, slices.Max(missedFrom), err
}

// firstBatch returns as many questions as fit into a request, and at least one.
func firstBatch(all []question) []question {
	size := 0
	for i, q := range all {
		if size += len(peers.Encode(q)) + 1; size > maxOutlookRequest && i > 0 {
			return all[:i]
		}
	}
	return all
}
