package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// warnPublic warns that publishing name is public and permanent. It is shown before the first public release.
func (g *global) warnPublic(a audience, name string) {
	g.ui.note("%s becomes public: everybody can see this name, your author id and everything in the image.", strings.TrimPrefix(name, "me/"))
	g.ui.note("You cannot undo this: your log keeps every entry, and dockchain revoke only warns others.")
	if len(a.alternatives) == 0 {
		g.ui.note("To publish to a few people only, create a private network: dockchain network create NAME")
	}
}

// isFirstPublicRelease reports whether the next release is the author's first, and in the public network.
func isFirstPublicRelease(ctx context.Context, c *api.Client, a audience) (bool, error) {
	if a.private || a.network != publicNetwork {
		return false, nil
	}
	released, err := hasLogEntry(ctx, c, func(e api.LogEntry) bool { return e.Type == "release" })
	return !released && err == nil, err
}

// offer describes req for announceOffer. source is the command's argument.
func (o *publishOptions) offer(ctx context.Context, g *global, req api.PublishRequest, source string) audiencerule.Offer {
	offer := audiencerule.Offer{Releases: append([]string{req.As}, req.AlsoAs...), Keeper: g.signing.keeper}
	if len(o.as) == 0 {
		offer.Signs = privateNameSigns(source, g.networks(ctx))
	}
	return offer
}

// confirmPublish warns before the user's first public release, and on a terminal asks for confirmation. If the node
// also has a private network, it asks before every public release. name is the name to publish under, and source is
// where the image is read from.
func (o *publishOptions) confirmPublish(ctx context.Context, g *global, c *api.Client, a audience, name, source string) error {
	first, err := isFirstPublicRelease(ctx, c, a)
	if err != nil {
		return err
	}
	first = first && g.signing.keptSize <= g.signing.from // otherwise the node lacks a long log
	if first && !isInteractive() {
		g.warnPublic(a, name)
	}
	if ask := (first && isInteractive() && !g.yes) || g.shouldAsk(a, o.mode()); !ask {
		return nil
	}
	what := strings.TrimPrefix(name, "me/")
	if size := estimateSize(ctx, c, source); size > 0 {
		what += ", " + units.Bytes(size) + ","
	}
	return a.ask(sanitize(what)+" becomes public under your name, for good. Publish?", errNotPublished)
}

// confirmPublishOnPush prints who will be able to download images pushed to the repository name, and asks for
// confirmation if needed. It runs when --publish-on-push is turned on, because a later docker push cannot prompt.
func (g *global) confirmPublishOnPush(ctx context.Context, c *api.Client, name string) error {
	if err := g.checkKeyAuthor(ctx, c); err != nil {
		return err
	}
	// Pushes lack this command's signs, so no flag here helps if the node refuses them.
	offer := audiencerule.Offer{Releases: []string{name}, Keeper: keeper.NoKeeper, Caller: audiencerule.Push}
	pushes, err := c.CheckAudience(ctx, offer)
	if err != nil {
		return err
	}
	if !pushes.Refused {
		offer.Caller = audiencerule.Command
	}
	a, _, err := g.announceOffer(ctx, c, offer)
	if err != nil {
		return err
	}
	if pushes.Refused {
		g.warn("the node will refuse these pushes: %s", pushes)
	}
	first, err := isFirstPublicRelease(ctx, c, a)
	if err != nil {
		return err
	}
	if first && strings.HasPrefix(name, "me/") {
		g.warnPublic(a, name)
	}
	if !g.shouldAsk(a, api.Way{}) {
		return nil
	}
	return a.ask("Every push to "+sanitize(name)+" becomes public, for good. Continue?", errNotPublished)
}

// estimateSize returns the size in bytes of an image on the node or in Docker. It returns 0 if the size cannot be
// looked up cheaply.
func estimateSize(ctx context.Context, c *api.Client, source string) int64 {
	if digest, ok := strings.CutPrefix(source, "blobs:"); ok {
		shown, err := c.Show(ctx, digest)
		if err != nil {
			return 0
		}
		return shown.Size
	}
	if !isInEngine(source) {
		return 0
	}
	e, err := engine.Open(ctx)
	if err != nil {
		return 0
	}
	defer e.Close()
	img, err := e.Image(ctx, strings.TrimPrefix(source, "docker-daemon:"))
	if err != nil {
		return 0
	}
	return img.Size
}

var errNotPublished = errors.New("nothing was published")

// hasLogEntry reports whether any entry in the log of the node's author satisfies the predicate.
func hasLogEntry(ctx context.Context, c *api.Client, is func(api.LogEntry) bool) (bool, error) {
	for from := uint64(0); ; {
		log, err := c.Log(ctx, api.LogRequest{Author: "me", From: &from, Limit: 100})
		if errors.Is(err, api.ErrNotFound) { // a multi-signature author may have no log yet
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("reading your log: %w", err)
		}
		for _, e := range log.Entries {
			if is(e) {
				return true, nil
			}
		}
		if from += uint64(len(log.Entries)); len(log.Entries) == 0 || from >= log.Size {
			return false, nil
		}
	}
}
