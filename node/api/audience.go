package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/private/members"
)

// guardAudience returns an error if the images of offer, which r asks for, must not go to the network. It puts a
// warning into the header of the response.
func (s *server) guardAudience(w http.ResponseWriter, r *http.Request, offer audiencerule.Offer) error {
	named := members.NormalizeName(r.Header.Get(NetworkHeader))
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
		return fmt.Errorf("%w: %s", ErrBadRequest, v)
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

// CheckAudience asks whether the node would refuse to give images to its open network. It changes nothing. The
// dockchain command uses it to combine its own flags and variables with those of the node. Other programs need not
// call it, because Publish and Share apply the same rule.
func (c *Client) CheckAudience(ctx context.Context, req audiencerule.Offer) (audiencerule.Ruling, error) {
	var res audiencerule.Ruling
	err := c.call(ctx, http.MethodPost, "audience", req, &res)
	return res, err
}
