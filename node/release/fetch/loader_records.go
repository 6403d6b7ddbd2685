package fetch

import (
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/seed"
)

// Loaded returns the repository and Docker image ID of the release that this node last loaded as name. Docker may have
// moved the name to another image since.
func Loaded(records kv.Bucket, name string) (repo seed.Repo, id digest.Digest, ok bool) {
	err := records.View(func(tx kv.Txn) error {
		noted, err := tx.Get(loadedKey + name)
		if err != nil {
			return err
		}
		at, of, _ := strings.Cut(string(noted), " ")
		author, rest, _ := strings.Cut(of, "/")
		repo, id = seed.Repo{Author: ledger.AuthorID(author), Name: rest}, digest.Digest(at)
		return nil
	})
	if _, notAuthor := ledger.ParseAuthorID(string(repo.Author)); notAuthor != nil {
		return seed.Repo{}, "", false // an image of an upstream registry
	}
	return repo, id, err == nil && repo.Name != ""
}

// LoadedManifest returns the manifest or index digest of an image that this node loaded into Docker, given its name
// there and its config digest. It returns "" if the image is unknown.
func LoadedManifest(records kv.Bucket, releases *index.Index, name, config string) (root string) {
	err := records.View(func(tx kv.Txn) error {
		noted, err := tx.Get(loadedRootKey + name)
		if id, of, _ := strings.Cut(string(noted), " "); err == nil && id == config {
			root = of
		}
		return err
	})
	if err == nil && root != "" {
		return root
	}
	repo, id, ok := Loaded(records, name) // older versions did not record the root digest
	if !ok || string(id) != config {
		return ""
	}
	_, tag, _ := strings.Cut(name[strings.LastIndexByte(name, '/')+1:], ":")
	r, err := releases.Resolve(repo.Author, repo.Name, tag)
	if err != nil {
		return ""
	}
	return string(r.Digest)
}

// WasLoaded reports whether this node loaded the image with an id into the Docker Engine, whatever it is called now.
func WasLoaded(records kv.Bucket, id string) (loaded bool, _ error) {
	err := records.View(func(tx kv.Txn) error {
		for _, record := range tx.Each(loadedKey, "") {
			loaded = loaded || strings.HasPrefix(string(record), id+" ")
		}
		return tx.Err()
	})
	return loaded, err
}
