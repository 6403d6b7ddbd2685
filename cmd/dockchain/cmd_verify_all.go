package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// errBadImages means that "verify --all" found refused or altered images in Docker.
var errBadImages = errors.New("some images should not be used")

func runVerifyAll(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		var all api.CheckedAll
		err := withEngine(ctx, c, true, func(c *api.Client) (err error) {
			show, stop := g.ui.progress()
			defer stop()
			all, err = c.VerifyAll(ctx, show)
			return err
		})
		if err != nil {
			return fmt.Errorf("verifying Docker's images: %w", err)
		}
		if err := g.ui.print(imagesView(all)); err != nil {
			return err
		}
		return verifyAllError(all)
	})
}

// verifyAllError summarizes "verify --all": errBadImages if any image is altered or refused, errPartial if some were
// unreadable, and nil otherwise.
func verifyAllError(all api.CheckedAll) error {
	count := map[string]int{}
	for _, img := range all.Images {
		count[img.State]++
	}
	var bad []string
	for _, state := range []string{"altered", "refused", "unread"} {
		if n := count[state]; n > 0 {
			bad = append(bad, fmt.Sprintf("%d %s", n, state))
		}
	}
	text := fmt.Sprintf("%s of %s", strings.Join(bad, ", "), plural(len(all.Images), "image"))
	switch {
	case count["altered"]+count["refused"] > 0:
		return fmt.Errorf("%w: %s", errBadImages, text)
	case count["unread"] > 0:
		return fmt.Errorf("%w: %s", errPartial, text)
	}
	return nil
}

func imagesView(all api.CheckedAll) view {
	v := view{value: all, list: []any{}, header: []string{"STATE", "IMAGE", "WHY"}, emptyHint: "Docker has no images"}
	for _, img := range all.Images {
		names := img.Names
		if len(names) == 0 {
			names = []string{img.ID.String()}
		}
		v.list = append(v.list, img)
		v.names = append(v.names, names[0])
		why := oneLine(img.Why)
		if img.Ref != "" && !strings.Contains(strings.Join(names, " ")+why, img.Ref) {
			why = img.Ref + ": " + why
		}
		v.rows = append(v.rows, []string{img.State, strings.Join(names, ", "), why})
	}
	return v
}
