package httpapi

import (
	"context"
	"fmt"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
)

// SiteView aggregates data from all nodes of the site. Where a method has a result named silent, it lists the members
// that were missed. [api.Client] implements it.
type SiteView interface {
	SitePulls(context.Context, api.PullsRequest) (list []api.PullRecord, silent []api.SiteMember, err error)
	SiteFigures(context.Context, api.FiguresRequest) (list []api.RegistryFigures, silent []api.SiteMember, err error)
	SiteMembers(context.Context) ([]api.MemberStatus, error)
}

// isSiteRequest reports whether the query q asks for data from the whole site, rather than from this node alone.
func (s *server) isSiteRequest(q url.Values) (bool, error) {
	if !q.Has("site") {
		return false, nil
	}
	is, err := strconv.ParseBool(q.Get("site"))
	if err != nil {
		return false, fmt.Errorf("%w: site must be true or false: %.100q", api.ErrBadRequest, q.Get("site"))
	}
	if is && s.Site == nil {
		return false, fmt.Errorf("%w: no node is running that could ask the members of its site", api.ErrBadRequest)
	}
	return is, nil
}
