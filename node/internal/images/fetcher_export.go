package images

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// CheckDestination says before a fetch that nobody would take the image.
func (fetcher *Fetcher) CheckDestination(ctx context.Context, req FetchRequest) error {
	if !req.Load {
		return nil
	}
	if fetcher.deps.Engine == nil {
		return fmt.Errorf("nothing was fetched: %w", errdefs.ErrNoEngine)
	}
	if e, ok := fetcher.deps.Engine.(PingableEngine); ok {
		if err := e.Ping(ctx); err != nil {
			return fmt.Errorf("nothing was fetched: %w", err)
		}
	}
	return nil
}

// newStreamingExport hands a release on while it comes; nil where nothing is written in one go.
func (fetcher *Fetcher) newStreamingExport(ctx context.Context, req FetchRequest, c *Candidate, report func(transfers.Progress)) *StreamingExport {
	if !req.Load && !strings.HasPrefix(req.Export, "docker-archive:") && !strings.HasPrefix(req.Export, "oci-archive:") {
		return nil
	}
	return NewStreamingExport(ctx, fetcher.deps.Blobs, fetcher.deps.Transfers, func(ctx context.Context, root image.Descriptor, src Source) (ExportResult, error) {
		return fetcher.deliver(ctx, req, c, root, src, report)
	})
}

// exportHooks let it begin as soon as the documents are here.
func exportHooks(h *StreamingExport) *downloadHooks {
	if h == nil {
		return nil
	}
	return &downloadHooks{wants: h.Wants(), onDocuments: func(_ *download, m image.TorrentMap) { h.Start(m) }}
}

// deliver hands a fetched image on: into the Docker Engine, or to a file.
func (fetcher *Fetcher) deliver(ctx context.Context, req FetchRequest, c *Candidate, root image.Descriptor, src Source, report func(transfers.Progress)) (out ExportResult, err error) {
	ref := c.Ref(fetcher.deps.Catalog)
	if req.Load {
		if fetcher.deps.Engine == nil {
			return out, fmt.Errorf("loading %s: %w", ref, errdefs.ErrNoEngine)
		}
		if out.Loaded, err = fetcher.load(ctx, req, c, root, src, report); err != nil {
			return out, fmt.Errorf("loading %s: %w", ref, err)
		}
	}
	if req.Export != "" {
		if err := fetcher.export(ctx, root, src, req, c.ExportName(fetcher.deps.Catalog, req.Target), report); err != nil {
			return out, fmt.Errorf("exporting %s: %w", ref, errdefs.SpaceError(err))
		}
		out.Exported = req.Export
	}
	return out, nil
}

// ExportLocal hands on an image that is here and that nobody released.
func ExportLocal(ctx context.Context, x *Fetcher, req FetchRequest, c NamedImage, root image.Descriptor, report func(transfers.Progress)) (ExportResult, error) {
	return x.deliver(ctx, req, &Candidate{NamedImage: c}, root, x.deps.Blobs, report)
}

func (fetcher *Fetcher) load(ctx context.Context, req FetchRequest, c *Candidate, root image.Descriptor, src Source, report func(transfers.Progress)) (string, error) {
	l := Loading{Name: req.LoadAs, Platform: req.Platform}
	if l.Name == "" {
		l.Name = c.ExportName(fetcher.deps.Catalog, req.Target)
	}
	l.Progress = func(done, total int64) {
		report(transfers.Progress{Step: "load", Item: l.Name, Done: done, Total: total})
	}
	into := Loader{Log: fetcher.log, deps: LoaderDeps{
		Store:   fetcher.deps.Store,
		Catalog: fetcher.deps.Catalog,
		Seeder:  fetcher.deps.Seeder,
		Engine:  fetcher.deps.Engine,
	}}
	return into.Load(ctx, c.Repo(), req.LoadAs != "" || c.ByName, root, src, l)
}

func (fetcher *Fetcher) export(ctx context.Context, root image.Descriptor, src Source, req FetchRequest, name string, report func(transfers.Progress)) error {
	transport, path, _ := strings.Cut(req.Export, ":")
	exp, ok := fetcher.deps.Exporters[transport]
	if !ok || path == "" {
		return fmt.Errorf("%w: export to %q: use oci:DIR, docker-archive:FILE or oci-archive:FILE", errdefs.ErrBadRequest, req.Export)
	}
	return exp(ctx, root, src, path, name, req.Platform, func(item string, done, total int64) {
		report(transfers.Progress{Step: "export", Item: item, Done: done, Total: total})
	})
}
