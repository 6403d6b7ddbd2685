package retention

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	maxReason = 500 // maximum length of a blocklist entry's reason, in characters
	// maxParts limits the files listed in one blocklist entry, so that the entry fits in one database transaction.
	maxParts = 16_000
)

// BlockRecords returns all blocklist entries, newest first.
func (gc *Collector) BlockRecords() []authorlog.BlockRecord { return gc.deps.Blocks.All() }

// Block adds req.Target to the blocklist, so that the node neither serves nor fetches it. BitTorrent seeding of it has
// stopped when Block returns.
func (gc *Collector) Block(ctx context.Context, req api.BlockRequest) (api.Block, error) {
	reason := strings.Join(strings.Fields(req.Reason), " ")
	isHidden := func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }
	if reason == "" || !utf8.ValidString(reason) || utf8.RuneCountInString(reason) > maxReason ||
		strings.ContainsFunc(reason, isHidden) {
		return api.Block{}, fmt.Errorf("%w: a block needs a reason, as plain text of at most %d characters",
			api.ErrBadRequest, maxReason)
	}
	r, err := gc.resolveBlock(ctx, typed.Word(req.Target))
	if err != nil {
		return api.Block{}, err
	}
	r.Reason, r.Since = reason, gc.deps.Clock.Now().UTC()
	if err := gc.saveBlock(ctx, r); err != nil {
		return api.Block{}, err
	}
	return r.Block, nil
}

// AdoptBlock copies blocklist entry r from another of the node's networks, and applies it to the files stored in this
// network.
func (gc *Collector) AdoptBlock(ctx context.Context, r authorlog.BlockRecord) (err error) {
	r.Parts = nil
	if root, ok := image.MeantDigest(r.ID); ok {
		r.Parts, err = gc.filesOf(root)
	} else if r.Kind == authorlog.BlockedRepository {
		r.Parts, err = gc.filesOfRepository(r.ID)
	}
	if err != nil {
		return err
	}
	return gc.saveBlock(ctx, r)
}

func (gc *Collector) saveBlock(ctx context.Context, r authorlog.BlockRecord) error {
	if err := gc.deps.Blocks.Put(r); err != nil {
		return fmt.Errorf("saving the block: %w", err)
	}
	gc.deps.Seeder.WithdrawBlocked(context.WithoutCancel(ctx))
	gc.log.Info("blocked", "kind", r.Kind, "id", r.ID)
	return nil
}

// Unblock removes and returns a blocklist entry. target is either the entry's listed name, or an image, repository or
// author as [Collector.Block] accepts it.
func (gc *Collector) Unblock(ctx context.Context, target string) (api.Block, error) {
	all := gc.deps.Blocks.All()
	target = typed.Word(target)
	i := slices.IndexFunc(all, func(r authorlog.BlockRecord) bool { return r.Name == target || r.ID == target })
	if begins, ok := image.BareDigest(target); ok && i < 0 {
		i = slices.IndexFunc(all, func(r authorlog.BlockRecord) bool {
			return r.Kind == authorlog.BlockedImage && strings.Contains(r.ID, begins)
		})
	}
	if i < 0 {
		meant, err := gc.resolveBlock(ctx, target)
		if err != nil && !api.IsNoRelease(err) {
			return api.Block{}, err
		}
		i = slices.IndexFunc(all, func(r authorlog.BlockRecord) bool {
			return err == nil && (r.ID == meant.ID || slices.Contains(r.Also, meant.ID))
		})
	}
	if i < 0 {
		return api.Block{}, fmt.Errorf("%w: there is no block of %.200q", api.ErrNotFound, target)
	}
	if err := gc.deps.Blocks.Delete(all[i].ID); err != nil {
		return api.Block{}, fmt.Errorf("ending the block: %w", err)
	}
	return all[i].Block, nil
}

// resolveBlock builds the blocklist entry for the image, repository or author named by text. A name without a tag
// means the whole repository.
func (gc *Collector) resolveBlock(ctx context.Context, text string) (r authorlog.BlockRecord, err error) {
	text = strings.TrimSuffix(text, "/*")
	_, isDigest := image.BareDigest(text)
	switch last := text[strings.LastIndexByte(text, '/')+1:]; {
	case text == "":
		return r, fmt.Errorf("%w: name an image, a repository or an author", api.ErrBadRequest)
	case isDigest || metainfo.IsMagnet(text) || strings.ContainsAny(last, ":@"):
		return gc.resolveImageBlock(ctx, text)
	case last == text:
		author, err := gc.deps.Catalog.ResolveAuthor(text)
		r.Block = api.Block{
			Kind: authorlog.BlockedAuthor,
			ID:   string(author),
			Name: gc.deps.Catalog.NameOf(author),
		}
		return r, err
	case gc.deps.Puller.IsThirdParty(text):
		return gc.resolveThirdPartyBlock(text)
	}
	t, err := gc.deps.Catalog.MovedTarget(text)
	if err != nil {
		return r, err
	}
	r.Block = api.Block{
		Kind: authorlog.BlockedRepository,
		ID:   authorlog.RepoName(t),
		Name: gc.deps.Catalog.NameOf(t.Author) + "/" + t.Ref.Repo,
	}
	for _, m := range t.Moved {
		if m.Accept > 0 {
			r.Also = append(r.Also, m.From+"/"+t.Ref.Repo)
		}
	}
	return r, nil
}

func (gc *Collector) resolveThirdPartyBlock(text string) (r authorlog.BlockRecord, err error) {
	ref, err := upstream.ParseRef(text)
	if err != nil {
		return r, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	r.Block = api.Block{Kind: authorlog.BlockedRepository, ID: ref.Repository(), Name: ref.Repository()}
	r.Parts, err = gc.filesOfRepository(r.ID)
	return r, err
}

// filesOfRepository returns the files of the images that were pulled from HOST/REPO.
func (gc *Collector) filesOfRepository(repo string) ([]digest.Digest, error) {
	all, err := gc.pulledImages()
	if err != nil {
		return nil, err
	}
	var roots []digest.Digest
	for _, p := range all {
		if of, err := upstream.ParseRef(p.name); err == nil && of.Repository() == repo {
			roots = append(roots, p.root)
		}
	}
	return gc.filesOf(roots...)
}

func (gc *Collector) resolveImageBlock(ctx context.Context, text string) (r authorlog.BlockRecord, err error) {
	r.Block = api.Block{Kind: authorlog.BlockedImage, Name: text}
	if m, err := metainfo.ParseMagnet(text); err == nil {
		r.ID = m.Infohash.String()
		r.Name, r.Also = metainfo.Magnet{Infohash: m.Infohash}.String(), []string{r.ID}
	}
	root, err := gc.resolveBlockRoot(ctx, text)
	if root == "" {
		if r.ID != "" { // a magnet link of an unknown image is blocked by its infohash
			err = nil
		}
		return r, err
	}
	r.ID = root.String()
	r.Parts, err = gc.filesOf(root)
	return r, err
}

// resolveBlockRoot returns the digest of an image, using only local data.
func (gc *Collector) resolveBlockRoot(ctx context.Context, text string) (digest.Digest, error) {
	if d, ok := image.MeantDigest(text[strings.LastIndexByte(text, '@')+1:]); ok {
		return d, nil
	}
	if t, err := gc.deps.Catalog.MovedTarget(text); err == nil {
		if records, err := gc.deps.Catalog.LocalRecords(ctx, t); err != nil {
			return "", err
		} else if len(records) > 0 {
			return records[0].Digest, nil
		}
	}
	c, err := gc.newSnapshot().find(ctx, text)
	switch {
	case err != nil:
		return "", err
	case len(c.pulled) > 0: // block the whole index, even if only one of its platforms is shared with peers
		return c.pulled[0].root, nil
	case !c.isEmpty():
		return c.root(), nil
	}
	return "", fmt.Errorf("%w: this node does not know which image %.200q is; "+
		"block its digest, or the repository without a tag", api.ErrNotFound, text)
}

func (gc *Collector) filesOf(roots ...digest.Digest) ([]digest.Digest, error) {
	files := map[digest.Digest]bool{}
	for _, root := range roots {
		if err := gc.deps.Pinner.WalkBlobs(root, func(d digest.Digest, _ int64) { files[d] = true }); err != nil {
			return nil, fmt.Errorf("reading %s: %w", root, err)
		}
	}
	if len(files) > maxParts {
		return nil, fmt.Errorf("%w: it has more than %d files here; remove images with dockchain rm first",
			api.ErrBadRequest, maxParts)
	}
	return slices.Sorted(maps.Keys(files)), nil
}
