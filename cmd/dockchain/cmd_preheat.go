package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newPreheatCommand(g *global) command {
	var req api.PreheatRequest
	var files imageFiles
	cmd := &cobra.Command{
		Use:   "preheat IMAGE...",
		Short: "Have the members of your site fetch images before a rollout",
		Long: `Have the members of your site fetch images before anybody pulls them. The command shows the progress
of each member, and ends when all of them have the images or cannot get them. The site takes one copy
from the registry, and pulls of clients go first.

Members use their own logins, rules and storage quota, and fetch the image for their own platform.
A member that runs with --accept-preheat=false fetches nothing. Members that have left the site are
not asked. A member that stopped answering in the last 5 minutes counts as failed.

` + fileHelp + `

If only some members got all images, the exit code is 3.`,
		Example: `  dockchain preheat registry.team.example/api:1.4 --site
  dockchain preheat postgres:17 alice/app:1.0 --members web-1,web-2 --load
  helm template ./chart | dockchain preheat --site --file -`,
		Args: files.requireImages,
		RunE: func(cmd *cobra.Command, args []string) error {
			if !req.Site && len(req.Members) == 0 {
				return &usageError{err: fmt.Errorf("add --site for all members of your site, or --members for some"), command: "dockchain preheat"}
			}
			return g.withImages(cmd, args, files, func(all []namedImage) error {
				return runPreheat(cmd.Context(), g, req, all)
			})
		},
	}
	f := cmd.Flags()
	f.BoolVar(&req.Site, "site", false, "fetch on all members of the site, this node included")
	f.StringSliceVar(&req.Members, "members", nil, "`name,…`: fetch on these machines only (dockchain status --site lists them)")
	f.BoolVar(&req.Load, "load", false, "also load the images into Docker")
	f.StringVar(&req.Platform, "platform", "", "`os/arch[/variant]`: the only platform to fetch (default: that of each member)")
	files.addFlag(cmd)
	cmd.MarkFlagsMutuallyExclusive("site", "members")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{bareFetched},
		check:    checkSoleImage,
		complete: offerHubImages,
		ids:      idLookup{args: allArgs, areImages: true},
	})
}

// maxPreheatBatch is how many images a node accepts in one request.
const maxPreheatBatch = 100

func runPreheat(ctx context.Context, g *global, req api.PreheatRequest, images []namedImage) error {
	return g.withNode(ctx, func(c *api.Client) error {
		g.ui.layers = true // a bar for each member
		var all []api.Preheated
		var errs []error
		batches := preheatBatches(req, images)
		for _, b := range batches {
			show, stop := g.ui.progress()
			got, err := c.In(b.network).Preheat(ctx, b.PreheatRequest, show)
			stop()
			if err != nil {
				errs = append(errs, fmt.Errorf("asking the members of the site: %w", err))
			}
			all = append(all, got...)
		}
		if len(errs) == len(batches) {
			return errs[0]
		}
		if err := g.ui.print(preheatedView(g.ui, all)); err != nil {
			return err
		}
		if req.Site {
			noteUnasked(ctx, g, c, all)
		}
		for _, img := range images {
			i := slices.IndexFunc(all, func(p api.Preheated) bool { return p.Image == img.name && p.State != api.FetchDone })
			if i >= 0 && img.position != "" {
				g.ui.note("%v", img.wrap("preheating", fmt.Errorf("%s: %s", cmp.Or(all[i].Name, all[i].Peer), all[i].Why)))
			}
		}
		return errors.Join(preheatError(all), joinPartial(errs, len(batches)))
	})
}

type preheatBatch struct {
	api.PreheatRequest
	network string
}

// preheatBatches distributes images over copies of req, each for one network and platform.
func preheatBatches(req api.PreheatRequest, images []namedImage) (batches []preheatBatch) {
	for _, img := range images {
		platform := cmp.Or(req.Platform, img.platform)
		i := slices.IndexFunc(batches, func(b preheatBatch) bool {
			return b.network == img.network && b.Platform == platform && len(b.Images) < maxPreheatBatch
		})
		if i < 0 {
			i, batches = len(batches), append(batches, preheatBatch{req, img.network})
		}
		batches[i].Platform, batches[i].Images = platform, append(batches[i].Images, img.name)
	}
	return batches
}

// noteUnasked names the members that left recently, in case the user still counts on them.
func noteUnasked(ctx context.Context, g *global, c *api.Client, asked []api.Preheated) {
	members, _ := c.SiteMembers(ctx) // the result is complete without the note
	var names []string
	for _, m := range missedMembers(members) {
		if !slices.ContainsFunc(asked, func(p api.Preheated) bool { return p.Peer == m.Peer }) {
			names = append(names, cmp.Or(m.Name, m.Peer))
		}
	}
	if len(names) > 0 {
		g.ui.note("Not asked, because they left the site: %s (%s)", memberList(names), plural(len(names), "member"))
	}
}

// memberList joins the first ten different names.
func memberList(names []string) string {
	const most = 10
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// preheatError returns an error if any node failed to download an image that "dockchain preheat" asked it for. The
// error wraps errPartial if only some downloads failed.
func preheatError(all []api.Preheated) error {
	failed := 0
	var members []string
	for _, p := range all {
		if p.State != api.FetchDone {
			failed++
			members = append(members, cmp.Or(p.Name, p.Peer))
		}
	}
	switch failed {
	case 0:
		return nil
	case len(all):
		return &api.Error{Code: all[0].Code, Message: cmp.Or(all[0].Why, "no member got the image")}
	}
	return fmt.Errorf("%w: %d of %d fetches failed, on %s", errPartial, failed, len(all), memberList(members))
}

func preheatedView(u *ui, all []api.Preheated) view {
	v := view{value: all, list: anyList(all), header: []string{"MEMBER", "IMAGE", "STATE", "SIZE", "TOOK", "WHY"}}
	for _, p := range all {
		name := cmp.Or(p.Name, p.Peer)
		v.names = append(v.names, name)
		size, took := "-", "-"
		if p.State == api.FetchDone {
			size, took = units.Bytes(p.Size), units.Duration(time.Duration(p.Seconds*float64(time.Second)))
		}
		v.rows = append(v.rows, []string{name, p.Image, p.State, size, took, orDash(cmp.Or(p.Why, p.Old))})
	}
	return v
}
