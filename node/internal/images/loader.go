package images

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
)

// Source is where the blobs of an image are read that is handed on.
type Source interface {
	Open(d digest.Digest) (*os.File, error)
	Stat(d digest.Digest) (int64, error)
}

// Engine is the Docker Engine, opened when it is needed.
type Engine interface {
	Load(ctx context.Context, root image.Descriptor, src Source, name, platform string, progress func(done, total int64)) error
}

// GuardedEngine is an Engine that asks before a name there changes its image.
type GuardedEngine interface {
	Engine
	// LoadAs loads an image and tells its id there.
	LoadAs(ctx context.Context, root image.Descriptor, src Source, l Loading) (id string, err error)
}

// PingableEngine is an Engine that can be asked whether it is there, before anything is
// fetched for it.
type PingableEngine interface {
	Engine
	Ping(ctx context.Context) error
}

// Loading says how an image is put into the Docker Engine.
type Loading struct {
	Name     string // REPO:TAG; empty: it gets none
	Platform string // empty: the Engine's own
	// Yields tells whether another image that has the name gives it up, which the Engine
	// knows by these digests. nil: every image does.
	Yields   func(digests []digest.Digest) bool
	Progress func(done, total int64)
}

// Exporter writes an image out, for example as an OCI layout. path may end in a name that
// was chosen, as skopeo writes it; else the image is called refName, as "app:1.0".
type Exporter func(ctx context.Context, root image.Descriptor, src Source, path, refName, platform string, report func(item string, done, total int64)) error

// ExportName is what an image is called where it is handed on to, and no author stands
// before names: me/team/app:1.0 is team/app:1.0. One that was asked for by its digest alone
// has no name, as after docker pull NAME@DIGEST.
func ExportName(names *authorlog.Catalog, target, repo, tag string) string {
	if t, err := names.ParseTarget(target); err == nil && t.Magnet == nil && t.Ref.Tag == "" {
		return ""
	}
	return repo + ":" + tag
}

// Repo is whose image it is.
type Repo struct {
	Author ledger.AuthorID // or the host of another registry
	Name   string
}

func (r Repo) String() string { return string(r.Author) + "/" + r.Name }

// LoaderDeps are the dependencies of [Loader].
type LoaderDeps struct {
	Store   *store.Store
	Engine  Engine // nil without a Docker Engine
	Catalog *authorlog.Catalog
	Seeder  *Seeder
}

// A Loader loads images into the Docker Engine without taking a name from an unrelated image.
type Loader struct {
	deps LoaderDeps
	Log  *slog.Logger
}

// Load puts an image into the Docker Engine and tells its name there, or its id where it
// has none. A name that nobody chose goes to it if it is free, or has another release of
// the same repository.
func (l *Loader) Load(ctx context.Context, repo Repo, chosen bool, root image.Descriptor, src Source, loading Loading) (string, error) {
	if !chosen {
		loading.Yields = func(digests []digest.Digest) bool { return l.isRelease(ctx, repo, loading.Name, digests) }
	}
	careful, ok := l.deps.Engine.(GuardedEngine)
	if !ok {
		return loading.Name, l.deps.Engine.Load(ctx, root, src, loading.Name, loading.Platform, loading.Progress)
	}
	id, err := careful.LoadAs(ctx, root, src, loading)
	if err != nil || loading.Name == "" {
		return id, err
	}
	if err := l.recordLoaded(repo, loading.Name, id, root.Digest); err != nil {
		l.Log.Warn("the next release may not get this name in the Docker Engine", "name", loading.Name, "err", err)
	}
	return loading.Name, nil
}

// loadedKey begins the records of what has which name in the Docker Engine: its id there,
// and AUTHOR/REPO. By these a release gives way to the next when its content is not here
// any more.
const loadedKey = "loaded/"

// loadedRootKey begins the records of what these images are outside the Engine: their id there,
// and the digest of the manifest or index.
const loadedRootKey = "loaded-root/"

func (l *Loader) recordLoaded(repo Repo, name, id string, root digest.Digest) error {
	return l.deps.Store.Storage().Update(func(tx kv.Txn) error {
		return errors.Join(tx.Set(loadedKey+name, []byte(id+" "+repo.String())), tx.Set(loadedRootKey+name, []byte(id+" "+root.String())))
	})
}

// isRelease tells whether one of the digests, of a root, a manifest or a config, is that of
// a release of a repository.
func (l *Loader) isRelease(ctx context.Context, repo Repo, name string, digests []digest.Digest) bool {
	var noted string
	err := l.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(loadedKey + name)
		noted = string(b)
		return err
	})
	if id, of, _ := strings.Cut(noted, " "); err == nil && of == repo.String() && slices.Contains(digests, digest.Digest(id)) {
		return true
	}
	for _, d := range digests {
		if l.isShared(repo, string(d)) {
			return true
		}
		at, err := l.deps.Store.ReleasesOfDigest(d)
		if err == nil && l.anyOfRepo(ctx, repo, at) {
			return true
		}
		for _, ih := range l.deps.Seeder.Inventory.WithBlob(d) {
			if at, err := l.deps.Store.ReleasesOf(ih.String()); err == nil && l.anyOfRepo(ctx, repo, at) || l.isShared(repo, ih.String()) {
				return true
			}
		}
	}
	return false
}

// isShared tells whether an image is known to have been in a repository of another registry.
func (l *Loader) isShared(repo Repo, image string) bool {
	all, _, err := l.deps.Catalog.Shares.Of(image)
	return err == nil && slices.ContainsFunc(all, func(s authorlog.Sharer) bool { return s.Registry == string(repo.Author) && s.Repo == repo.Name })
}

func (l *Loader) anyOfRepo(ctx context.Context, repo Repo, places []store.ReleaseAt) bool {
	return slices.ContainsFunc(places, func(at store.ReleaseAt) bool {
		if at.Author != repo.Author {
			return false
		}
		rec, err := l.deps.Catalog.RecordAt(ctx, at)
		return err == nil && rec.Repo == repo.Name
	})
}
