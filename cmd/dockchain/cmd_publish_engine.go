package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// onlyFromEngine returns source in a form for which the node does not fall back to the release of a tag.
func onlyFromEngine(source string) string {
	if !strings.Contains(source, "/") || strings.Contains(source, "@") {
		return source // it has no author, or its digest leaves no doubt
	}
	return "docker-daemon:" + strings.TrimPrefix(source, "docker-daemon:")
}

// explainNoEngine adds to err, which says that Docker is unreachable, what else the source of req could mean. If that
// is a valid release, it prints the command that promotes it.
func (g *global) explainNoEngine(ctx context.Context, c *api.Client, o publishOptions, req api.PublishRequest, err error) error {
	if strings.HasPrefix(req.Source, "docker-daemon:") {
		return err
	}
	if !strings.HasPrefix(req.Source, "me/") {
		return fmt.Errorf("%w (docker://%s is the image in its registry)", err, req.Source)
	}
	if own, ok := errors.AsType[noEngineError](err); ok && !engine.IsDown(own.error) {
		return fmt.Errorf("you have no such release, and Docker gives no image: %w", err)
	}
	release, showErr := c.Show(ctx, req.Source) // the attempt has synced the log with the keeper
	if showErr != nil || release.Author == "" || release.Revoked != "" {
		return err
	}
	args := slices.Clone(g.args)
	if len(o.as) == 0 {
		args = append(args, "--as", req.As)
	}
	g.ui.note("Docker may have a newer image of that name, so nothing was signed. To promote your release instead:")
	fmt.Fprintln(g.ui.err, "  "+sanitize(commandByDigest(args, req.Source, release.Digest))) // a note would wrap it
	return err
}

// commandByDigest returns the command line args with digest in place of the tag of source. The flags and a network in
// front of the source stay, because they choose the audience.
func commandByDigest(args []string, source, digest string) string {
	repo, _, _ := strings.Cut(source, ":")
	line := []string{"dockchain"}
	for _, arg := range args {
		network, isSource := strings.CutSuffix(strings.TrimSpace(arg), source)
		isValue := slices.Contains([]string{"--as", "--title", "--description", "--label"}, line[len(line)-1])
		if isSource && !isValue && !strings.HasPrefix(arg, "-") {
			arg = network + repo + "@" + digest
		}
		line = append(line, quoteArg(arg))
	}
	return strings.Join(line, " ")
}
