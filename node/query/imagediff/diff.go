package imagediff

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/fsdiff"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func worse(a, b string) string {
	all := []string{api.Same, api.SameFiles, api.SameButForLogs, api.Different}
	return all[max(0, slices.Index(all, a), slices.Index(all, b))]
}

// Diff compares two images.
func (c *Comparer) Diff(ctx context.Context, req api.DiffRequest, report func(api.Progress)) (api.Diff, error) {
	report = transfers.Reporter(report)
	lease := c.deps.Blobs.NewLease()
	defer lease.Release()
	var sides [2]openImage
	var all, chosen [2][]platform
	for i, target := range []string{req.From, req.To} {
		var err error
		if sides[i], err = c.openSide(ctx, lease, strings.TrimSpace(target), req, report); err == nil {
			lease.AddImage(sides[i].root.Digest)
			all[i], err = sides[i].platforms(ctx)
		}
		if err == nil {
			chosen[i], err = filterPlatform(all[i], req.Platform)
		}
		if err != nil {
			return api.Diff{}, fmt.Errorf("opening %.200s: %w", target, err)
		}
	}
	out := api.Diff{From: sides[0].root.Digest.String(), To: sides[1].root.Digest.String(), OnlyFrom: namesOf(all[0]), OnlyTo: namesOf(all[1])}
	var skipped error
	for _, a := range chosen[0] {
		i := slices.IndexFunc(chosen[1], func(b platform) bool { return a.name == b.name || len(chosen[0])+len(chosen[1]) == 2 })
		if i < 0 {
			continue
		}
		b := chosen[1][i]
		p, err := c.diffPlatform(ctx, sides, [2]platform{a, b}, req, report)
		if err == nil && req.Thorough && !out.SameStored {
			out.SameStored, err = c.isSameStored(ctx, sides, [2]platform{a, b})
		}
		if errors.Is(err, errNotStored) {
			skipped = err // the result lists the platform as not compared
			continue
		}
		if _, isKnown := api.Lookup(err); errors.Is(err, fsdiff.ErrLayer) && !isKnown {
			err = fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		if err != nil {
			return api.Diff{}, err
		}
		out.Platforms, out.Answer = append(out.Platforms, p), worse(out.Answer, p.Answer)
		out.OnlyFrom = slices.DeleteFunc(out.OnlyFrom, func(name string) bool { return name == a.name })
		out.OnlyTo = slices.DeleteFunc(out.OnlyTo, func(name string) bool { return name == b.name })
	}
	if len(out.Platforms) == 0 && skipped != nil {
		return api.Diff{}, skipped
	}
	if len(out.Platforms) == 0 {
		return api.Diff{}, fmt.Errorf("%w: the images have no platform in common: %s, and %s", api.ErrNotFound,
			strings.Join(out.OnlyFrom, ", "), strings.Join(out.OnlyTo, ", "))
	}
	return out, nil
}

func (c *Comparer) diffPlatform(
	ctx context.Context, sides [2]openImage, pair [2]platform, req api.DiffRequest, report func(api.Progress),
) (api.PlatformDiff, error) {
	out := api.PlatformDiff{Platform: pair[0].name, Answer: api.Same}
	if pair[0].manifest.Digest == pair[1].manifest.Digest {
		return out, nil
	}
	var configs [2]config
	var layers [2][]fsdiff.Layer
	for i, img := range sides {
		m, err := img.manifest(ctx, pair[i].manifest)
		if err != nil {
			return out, err
		}
		if configs[i] = m.config; len(m.config.RootFS.DiffIDs) != len(m.Layers) {
			return out, fmt.Errorf("%w: %s has %d layers, but its config lists %d", api.ErrBadRequest,
				pair[i].manifest.Digest, len(m.Layers), len(m.config.RootFS.DiffIDs))
		}
		for n, l := range m.Layers {
			open := func(ctx context.Context) (io.ReadCloser, error) { return img.openTar(ctx, l, report) }
			layers[i] = append(layers[i], fsdiff.Layer{ID: l.Digest, DiffID: m.config.RootFS.DiffIDs[n], Open: open})
		}
	}
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return out, context.Cause(ctx)
	}
	r, err := fsdiff.Compare(ctx, layers[0], layers[1], req.Thorough)
	if err != nil {
		return out, err
	}
	out.Starts = diffSettings(configs[0].runtimeSettings(), configs[1].runtimeSettings())
	out.Remarks = diffSettings(configs[0].metadata(), configs[1].metadata())
	setFiles(&out, r, req.Limit)
	return out, nil
}

// setFiles copies the file differences from r to p, and sets the verdict p.Answer. If that is Different and limit is
// positive, it keeps at most limit files.
func setFiles(p *api.PlatformDiff, r fsdiff.Result, limit int) {
	p.Compared, p.UnreadLayers, p.Differing = r.Files, r.Unread, len(r.Differences)
	var logs []fsdiff.Difference
	p.Files = slices.DeleteFunc(r.Differences, func(d fsdiff.Difference) bool {
		if d.Log {
			logs = append(logs, d)
		}
		return d.Log
	})
	switch {
	case len(p.Files)+len(p.Starts) > 0:
		p.Answer = api.Different
	case len(logs) > 0:
		p.Answer = api.SameButForLogs
	default:
		p.Answer = api.SameFiles
	}
	if p.Files = append(p.Files, logs...); limit > 0 && p.Answer == api.Different {
		p.Files = p.Files[:min(limit, len(p.Files))]
	}
}
