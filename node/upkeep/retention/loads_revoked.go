package retention

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// markRevoked records whether the image now in Docker was revoked, for each followed repository or tag that has a
// newer release waiting to be loaded.
func (l *Loads) markRevoked(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, rec := range l.records {
		f, _ := l.deps.PinState.Pins.followed(key)
		if rec.Digest != "" && rec.needsLoad(f.Digest) && !isThirdPartyKey(key) {
			rec.revoked = l.isRevoked(ctx, key, rec)
			l.records[key] = rec
		}
	}
}

// isRevoked reports whether the author revoked the image that rec records as loaded into Docker, under the tag that it
// has there. key is the followed repository or tag.
func (l *Loads) isRevoked(ctx context.Context, key string, rec loadRecord) bool {
	author, name, _ := strings.Cut(key, "/")
	repo, _, _ := strings.Cut(name, ":")
	tag := rec.Loaded.Name[strings.LastIndexByte(rec.Loaded.Name, ':')+1:]
	releases, err := l.deps.Catalog.LocalRecords(ctx, authorlog.Target{
		Text:   rec.Digest.String(),
		Author: ledger.AuthorID(author),
		Ref:    image.Ref{Repo: repo, Tag: tag, Digest: rec.Digest},
	})
	if err != nil {
		l.log.Debug("cannot check whether a loaded image was revoked", "name", key, "err", err)
		return false
	}
	return len(releases) > 0 && !slices.ContainsFunc(releases, func(r index.Record) bool { return r.Revoked == "" })
}
