package httpapi

import (
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

// guardAudience returns an error if the images of offer, which r asks for, must not go to the network. It puts a
// warning into the header of the response.
func (s *server) guardAudience(w http.ResponseWriter, r *http.Request, offer audiencerule.Offer) error {
	named := api.NormalizeNetworkName(r.Header.Get(api.NetworkHeader))
	if s.PublishRefusal != nil {
		if err := s.PublishRefusal(named != ""); err != nil {
			return err
		}
	}
	if s.Audience == nil {
		return nil
	}
	if named != "" {
		offer.Signs = []audiencerule.Sign{{Kind: audiencerule.Named, Source: audiencerule.Flag, Network: named}}
	}
	v, err := s.Audience(r.Context(), offer)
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

func (s *server) audienceRoutes(mux *router) {
	if s.Audience != nil {
		mux.HandleFunc("POST /api/v1/audience", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Audience) })
	}
}
