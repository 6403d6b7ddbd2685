package httpapi

import (
	"context"
	"io"
	"net/http"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// registryPlanner says what a registry that is the author's keeper lacks.
type registryPlanner interface {
	MissingUploads(context.Context, api.MissingUploadsRequest) (api.MissingUploads, error)
	KeptLog(context.Context, api.KeptLogRequest) (api.KeptLog, error)
	Check(context.Context, api.KeeperCheckRequest) (api.KeeperCheck, error)
	OpenBlob(context.Context, digest.Digest) (io.ReadCloser, error)
}

// RegistryKeeper adds the routes with which a command keeps the author's log and releases in a registry.
func (m *Mux) RegistryKeeper(
	choose func(context.Context, api.KeeperChoice) (api.Said, error), planner registryPlanner,
	staged func(context.Context, api.StagedRequest) (api.Staged, error),
) {
	handle(m, api.RouteChooseKeeper, choose)
	handle(m, api.RouteMissingUploads, planner.MissingUploads)
	handle(m, api.RouteKeptLog, planner.KeptLog)
	handle(m, api.RouteStaged, staged)
	handle(m, api.RouteCheckKeeper, planner.Check)
	handleRaw(m.routes, api.RouteKeptBlob, func(w http.ResponseWriter, r *http.Request, p api.KeptBlobParams) {
		f, err := planner.OpenBlob(r.Context(), digest.Digest(p.Digest))
		if err != nil {
			writeError(w, err)
			return
		}
		defer f.Close()
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = io.Copy(&deadlineWriter{w: w, rc: http.NewResponseController(w)}, f) // the registry checks the digest
	})
}
