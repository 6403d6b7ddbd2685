package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// verifiedImage is a row of "verify --file".
type verifiedImage struct {
	Image    string        `json:"image"`
	Position string        `json:"position,omitempty"` // FILE:LINE
	State    string        `json:"state"`              // accepted, refused, unknown or unread
	Why      string        `json:"why,omitempty"`
	Result   *api.Verified `json:"result,omitempty"` // as for a single image
}

// runVerifyImages verifies several images. One refused image decides the exit code, whatever happens to the others.
func runVerifyImages(ctx context.Context, g *global, o verifyOptions, images []namedImage) error {
	return g.withData(ctx, func(c *api.Client) error {
		var all []verifiedImage
		var failed []error
		refused := 0
		for _, img := range images {
			res, err := verifyName(ctx, g, c.In(img.network), o, img.name)
			if isOnlyInRegistry(img, err) {
				g.ui.note("Found no %s in Docker. Checking the copy in its registry.", img.name)
				res, err = verifyName(ctx, g, c.In(img.network), o, "docker://"+img.name)
			}
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			row := verifiedImage{Image: img.name, Position: img.position, State: "accepted"}
			if err == nil {
				row.Result = &res
				g.ui.warnBehind(res.Behind)
				if len(untrustedAuthorLines(g.ui, res.Ref, res.Verdict)) > 0 {
					row.Why = "but nobody you trust vouches for it"
				}
				if !res.Verdict.Accepted {
					err = &api.RejectedError{Ref: res.Ref, Verdict: res.Verdict}
				}
			}
			if err != nil {
				row.State, row.Why = "unread", err.Error()
				if exitCode(err) == exitCode(errBadImages) {
					row.State, refused = "refused", refused+1
				} else if exitCode(err) == exitCode(api.ErrNotFound) {
					row.State = "unknown"
				}
				failed = append(failed, err)
			}
			all = append(all, row)
		}
		if err := g.ui.print(verifiedImagesView(all)); err != nil || len(failed) == 0 {
			return err
		}
		switch total := plural(len(all), "image"); {
		case refused > 0:
			return fmt.Errorf("%w: %d refused of %s", errBadImages, refused, total)
		case len(failed) < len(all):
			return fmt.Errorf("%w: %d of %s could not be verified", errPartial, len(failed), total)
		}
		return failed[0]
	})
}

// isOnlyInRegistry reports whether img names a registry, and err says that it is neither a release nor in Docker.
// That is usual for Kubernetes manifests.
func isOnlyInRegistry(img namedImage, err error) bool {
	_, invalid := upstream.ParseRef(img.name)
	return errors.Is(err, api.ErrNoAlias) && invalid == nil && !img.local
}

func verifiedImagesView(all []verifiedImage) view {
	v := view{value: all, list: anyList(all), header: []string{"STATE", "IMAGE", "LINE", "WHY"}}
	for _, img := range all {
		v.names = append(v.names, img.Image)
		v.rows = append(v.rows, []string{img.State, img.Image, orDash(img.Position), orDash(oneLine(img.Why))})
	}
	return v
}
