package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
)

// storedEvents answers GET /api/v1/events/{odd|dead}?after=ID&n=LIMIT. It lists the registry notifications that were
// not recognized (odd) or could not be delivered (dead).
func (s *server) storedEvents(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (page api.KeptEventsPage, err error) {
		q := r.URL.Query()
		req := api.KeptEventsRequest{Kind: r.PathValue("kind"), After: q.Get("after")}
		if n := q.Get("n"); n != "" {
			if req.Limit, err = strconv.Atoi(n); err != nil || req.Limit < 1 {
				return page, fmt.Errorf("%w: n must be a number, 1 or more: %q", api.ErrBadRequest, n)
			}
		}
		return s.Statistics.KeptEvents(ctx, req)
	})
}
