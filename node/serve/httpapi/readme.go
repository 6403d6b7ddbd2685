package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/internal/markdown"
	"github.com/dockchains/dockchain/node/api"
)

// Readmes looks up the READMEs of images. [api.Client] implements it.
type Readmes interface {
	Readme(ctx context.Context, target string) (api.Readme, error)
}

// Readmes adds the route that returns an image's README.
func (m *Mux) Readmes(readmes Readmes) {
	handle(m, api.RouteReadme, func(ctx context.Context, p api.RefParams) (api.ReadmeResponseBody, error) {
		readme, err := readmes.Readme(ctx, p.Ref)
		if err != nil {
			return api.ReadmeResponseBody{}, err
		}
		return api.ReadmeResponseBody{Readme: readme, Nodes: orEmpty(markdown.Parse(readme.Text))}, nil
	})
}
