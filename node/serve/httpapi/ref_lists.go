package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// serveRefs answers with the result of list, which may be nil.
func serveRefs(list func(context.Context) ([]string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (_ api.RefsResponseBody, err error) {
			var refs []string
			if list != nil {
				refs, err = list(ctx)
			}
			return api.RefsResponseBody{Refs: orEmpty(refs)}, err
		})
	}
}
