package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/imageio"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// backend implements [api.Backend]. It overrides the methods of the Exchange that need other parts of the node.
type backend struct {
	*exchange.Exchange
	node *Node
}

// Show describes an image, including the source that it was built from and its number of discussion threads.
func (b backend) Show(ctx context.Context, target string) (authorlog.Shown, error) {
	b.node.services.RecentResults.FetchLogs(ctx, target)
	s, err := b.node.services.Images.Show(ctx, target)
	if err == nil {
		b.node.services.Comparer.Describe(ctx, &s)
		b.countTalk(&s.Found)
	}
	return s, err
}

// Publish publishes an image. If its name had been deleted in the local registry, the name becomes visible again.
func (b backend) Publish(
	ctx context.Context, req images.PublishRequest, report func(transfers.Progress),
) (images.Published, error) {
	got, err := b.node.services.Publisher.Publish(ctx, req, report)
	if err != nil {
		return got, err
	}
	name, _ := strings.CutPrefix(got.Ref, authorlog.SelfAuthor+"/")
	if err := b.node.registry.Released(name, digest.Digest(got.Digest)); err != nil {
		b.node.log.Warn("a released image stays deleted in the registry", "ref", got.Ref, "err", err)
	}
	if repo, tag, ok := strings.Cut(name, ":"); ok && got.Proposal == "" {
		got.Guests = b.node.services.Guests.Links(repo, tag)
	}
	return got, nil
}

// RecoverKeys replaces the author's keys. With req.Alone, it also gives the node a new peer ID at the next start.
// Copies of the data directory keep the old ID, and peers talk to only one of the nodes that share an ID.
func (b backend) RecoverKeys(ctx context.Context, req authorlog.RecoverRequest) (authorlog.Recovered, error) {
	got, err := b.node.services.Signer.RecoverKeys(ctx, req)
	if err != nil || !req.Alone {
		return got, err
	}
	return got, b.resetPeerID()
}

// RotateKeys replaces the author's keys. If another node is running from a copy of this data directory, and so has the
// same peer ID, this node also gets a new peer ID at the next start.
func (b backend) RotateKeys(ctx context.Context) (authorlog.AuthorStatus, error) {
	copied := b.node.host != nil && len(b.node.host.Copies()) > 0
	got, err := b.node.services.Signer.RotateKeys(ctx)
	if err != nil || !copied {
		return got, err
	}
	return got, b.resetPeerID()
}

func (b backend) resetPeerID() error {
	if err := os.Remove(b.node.cfg.peerKey()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the keys were changed, but copies of this node keep its peer id: %w", err)
	}
	return nil
}

// ExportLog writes an author's log to dir. If the client passes file descriptors, dir is opened by the client.
func (b backend) ExportLog(ctx context.Context, name, dir string) (authorlog.ExportedLog, error) {
	b.node.services.Syncer.RequireAuthor(ctx, name)
	return imageio.ExportLog(ctx, b.node.services.Reader, name, dir)
}

// Log lists log entries. It first fetches the requested author's log if the node has left it out.
func (b backend) Log(ctx context.Context, req authorlog.LogRequest) (authorlog.Log, error) {
	b.node.services.Syncer.RequireAuthor(ctx, req.Author)
	return b.Exchange.Log(ctx, req)
}

// LogEntry returns one log entry. It first fetches the log if the node has left it out.
func (b backend) LogEntry(ctx context.Context, name string, index uint64) (authorlog.LogEntry, error) {
	b.node.services.Syncer.RequireAuthor(ctx, name)
	return b.Exchange.LogEntry(ctx, name, index)
}
