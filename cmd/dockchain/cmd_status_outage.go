package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/node/api"
)

var errAtRisk = errors.New("not ready for an outage")

// maxForecastImages is the most images that the node accepts in one request.
const maxForecastImages = 500

// runForecast implements "status --outage".
func runForecast(cmd *cobra.Command, g *global, files imageFiles) error {
	run := func(images []namedImage) error {
		return g.withNode(cmd.Context(), func(c *api.Client) error {
			images, unresolved := withFullNames(cmd.Context(), c, images)
			if unresolved != nil && len(images) == 0 {
				return unresolved
			}
			f, err := forecastOf(cmd.Context(), c, g.withoutOwnRegistry(cmd.Context(), c, images))
			if err != nil {
				return fmt.Errorf("checking the images: %w", err)
			}
			if unresolved != nil { // its cause must not decide the exit code
				unresolved = fmt.Errorf("%w: %v", errPartial, unresolved)
			}
			return cmp.Or(g.ui.print(forecastView(f)), errors.Join(forecastError(f), unresolved))
		})
	}
	if len(files) == 0 {
		return run(nil)
	}
	return g.withImages(cmd, nil, files, run)
}

// withoutOwnRegistry replaces names such as localhost:5000/alice/app by those that the node serves under them.
func (g *global) withoutOwnRegistry(ctx context.Context, c *api.Client, images []namedImage) []namedImage {
	if images == nil {
		return nil
	}
	status, _ := c.In("").Status(ctx) // the forecast reports a failing node
	networks := g.networks(ctx)
	for i, img := range images {
		host, name, _ := strings.Cut(img.name, "/")
		if !endpoint.Same(host, status.Addresses.Registry) {
			continue
		}
		img.name, img.network = name, ""
		first, rest, _ := strings.Cut(name, "/")
		if slices.ContainsFunc(networks, func(n api.Network) bool { return n.Private && n.Name == first }) {
			img.name, img.network = rest, first
		}
		owner, _, hasOwner := strings.Cut(img.name, "/")
		if !hasOwner {
			continue // it was only pushed
		}
		if strings.Contains(owner, ".") {
			images[i] = img
		} else if _, err := c.In(img.network).Author(ctx, owner); err == nil {
			images[i] = img
		}
	}
	return images
}

// forecastOf sends one request for each network and platform. Without images, it asks about those of the last week.
func forecastOf(ctx context.Context, c *api.Client, images []namedImage) (all api.Forecast, _ error) {
	if images == nil {
		return c.Forecast(ctx, api.ForecastRequest{})
	}
	type batch struct {
		network, platform string
		number            int
	}
	var groups []batch
	names := map[batch][]string{}
	for i, img := range images {
		group := batch{img.network, img.platform, i / maxForecastImages}
		if names[group] == nil {
			groups = append(groups, group)
		}
		names[group] = append(names[group], img.name)
	}
	for _, group := range slices.Backward(groups) {
		f, err := c.In(group.network).Forecast(ctx, api.ForecastRequest{Images: names[group], Platform: group.platform})
		if err != nil {
			return all, err
		}
		all.Safe, all.AtRisk = append(f.Safe, all.Safe...), append(f.AtRisk, all.AtRisk...)
		all.SkipMetadata = append(f.SkipMetadata, all.SkipMetadata...)
		all.Missed = max(all.Missed, f.Missed)
	}
	return all, nil
}

func forecastView(f api.Forecast) view {
	v := view{value: f, noWrap: true}
	for _, img := range f.AtRisk {
		verdict := "at risk"
		if img.Fails {
			verdict = "fails"
		}
		v.names = append(v.names, img.Name)
		v.lines = append(v.lines, strings.TrimSpace(img.Name+" "+img.Platform),
			"  "+verdict+": "+img.Reason, "  fix: "+img.Fix)
	}
	if len(f.SkipMetadata) > 0 {
		v.lines = append(v.lines, "These lack other platforms' manifests, so they need ctr images pull --skip-metadata:")
	}
	for _, name := range f.SkipMetadata {
		v.lines = append(v.lines, "  "+name)
	}
	summary := "No image was pulled in the last week."
	if total := len(f.Safe) + len(f.AtRisk); total > 0 {
		summary = fmt.Sprintf("Safe in an outage: %d of %s.", len(f.Safe), plural(total, "image"))
	}
	v.lines = append(v.lines, summary)
	return v
}

// forecastError returns nil only if every image is known to be safe.
func forecastError(f api.Forecast) error {
	switch {
	case len(f.AtRisk) > 0:
		return fmt.Errorf("%w: %s at risk", errAtRisk, plural(len(f.AtRisk), "image"))
	case f.Missed > 0:
		return fmt.Errorf("%w: %s not checked; see dockchain status --site", errAtRisk, plural(f.Missed, "member"))
	case f.MoreImages:
		return fmt.Errorf("%w: only the images used last were checked; name yours with --file", errAtRisk)
	}
	return nil
}
