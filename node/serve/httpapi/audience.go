package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

// Audience decides whether the images of an offer may go to the network.
type Audience func(context.Context, audiencerule.Offer) (audiencerule.Ruling, error)

// Publish adds the route that publishes an image if audience allows it, and the route that only asks audience.
func (m *Mux) Publish(publish streamFunc[api.PublishRequest, api.Published], audience Audience) {
	handle(m, api.RouteAudience, audience)
	handleOffer(m.lending, api.RoutePublish, publish, audience, func(req api.PublishRequest) audiencerule.Offer {
		return audiencerule.Offer{Releases: append([]string{req.As}, req.AlsoAs...), Keeper: req.Keeper}
	})
}

// handleOffer is handleStream for a route that gives images to the network. It first asks audience about the request's
// offer.
func handleOffer[Req, Res any](routes registrar, route api.Stream[Req, Res], run streamFunc[Req, Res],
	audience Audience, offerOf func(Req) audiencerule.Offer) {
	routes.Handle(route.Pattern, decoding(func(w http.ResponseWriter, r *http.Request, req Req) {
		if err := audience.guard(w, r, offerOf(req)); err != nil {
			writeError(w, err)
			return
		}
		streaming(run)(w, r, req)
	}))
}

// guard returns an error if the images of offer, which r asks for, must not go to the network. It puts a warning into
// the header of the response.
func (decide Audience) guard(w http.ResponseWriter, r *http.Request, offer audiencerule.Offer) error {
	if named := api.NormalizeNetworkName(r.Header.Get(api.NetworkHeader)); named != "" {
		offer.Signs = []audiencerule.Sign{{Kind: audiencerule.Named, Source: audiencerule.Flag, Network: named}}
	}
	v, err := decide(r.Context(), offer)
	switch {
	case err != nil:
		return err
	case v.Refused:
		return fmt.Errorf("%w: %s", api.ErrBadRequest, v)
	case v.Reason != "":
		w.Header().Add("Warning", fmt.Sprintf("299 - %q", v))
	}
	return nil
}
