package httpapi

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
)

type pinner interface {
	Unpin(ctx context.Context, target string) error
	Pins(context.Context) (api.Pins, error)
}

// Pins adds the routes for pinned images and followed repositories.
func (m *Mux) Pins(pins pinner, pin streamFunc[api.PinRequest, api.Pin]) {
	handleNoInput(m, api.RoutePins, pins.Pins)
	handleStream(m.routes, api.RoutePin, pin)
	handleNoResult(m, api.RouteUnpin, func(ctx context.Context, p api.TargetParams) error {
		return pins.Unpin(ctx, p.Target)
	})
}

type collector interface {
	Collect(context.Context, api.CollectRequest, func(api.Progress)) (api.Collected, error)
	Remove(context.Context, api.RemoveRequest) (api.RemovedImage, error)
	RemoveAll(context.Context, api.RemoveAllRequest) ([]api.RemovedImage, []error)
}

// Collector adds the routes that remove images and unreferenced files from the disk.
func (m *Mux) Collector(c collector) {
	handleStream(m.routes, api.RouteCollect, c.Collect)
	handle(m, api.RouteRemove, func(ctx context.Context, p api.RemoveParams) (api.RemovedImage, error) {
		if p.Preview != nil {
			return c.Remove(ctx, api.RemoveRequest{Image: *p.Preview, DryRun: true})
		}
		return c.Remove(ctx, api.RemoveRequest{Image: p.Image, Yes: p.Yes})
	})
	handle(m, api.RouteRemoveAll,
		func(ctx context.Context, req api.RemoveAllRequest) (res api.RemoveAllResponseBody, _ error) {
			if len(req.Images) == 0 || len(req.Images) > api.MaxRemovals {
				return res, fmt.Errorf("%w: name between 1 and %d images", api.ErrBadRequest, api.MaxRemovals)
			}
			images, errs := c.RemoveAll(ctx, req)
			for i, img := range images {
				result := api.RemoveResult{Image: img}
				if errs[i] != nil {
					result.Error, _ = wireError(errs[i])
				}
				res.Results = append(res.Results, result)
			}
			return res, nil
		})
}

// RefLists adds the routes that list the releases that a keeper keeps, and the pushes that no release contains.
func (m *Mux) RefLists(kept, unpublished func(context.Context) ([]string, error)) {
	handleNoInput(m, api.RouteKeptReleases, refsBody(kept))
	handleNoInput(m, api.RouteUnpublished, refsBody(unpublished))
}

func refsBody(list func(context.Context) ([]string, error)) func(context.Context) (api.RefsResponseBody, error) {
	return func(ctx context.Context) (api.RefsResponseBody, error) {
		refs, err := list(ctx)
		return api.RefsResponseBody{Refs: orEmpty(refs)}, err
	}
}
