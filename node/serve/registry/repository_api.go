package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// Repos lists the repositories of this node, by name.
func (r *Registry) Repos(ctx context.Context) ([]api.Repository, error) {
	all := []api.Repository{}
	err := r.repositories.bucket.View(func(tx kv.Txn) error {
		for name := range tx.Each("repo/", "") {
			if err := ctx.Err(); err != nil {
				return err
			}
			repo, err := r.describeRepo(tx, name, false)
			if err != nil {
				return err
			}
			all = append(all, repo)
		}
		return tx.Err()
	})
	return all, err
}

// Repo returns a pushed repository with its tags, or api.ErrNotFound.
func (r *Registry) Repo(_ context.Context, name string) (repo api.Repository, err error) {
	parsed, err := r.localName(name)
	if err != nil {
		return repo, err
	}
	err = r.repositories.bucket.View(func(tx kv.Txn) error {
		repo, err = r.describeRepo(tx, parsed.name, true)
		return err
	})
	return repo, err
}

// SetRepo changes a repository's settings, creating the repository if necessary.
func (r *Registry) SetRepo(ctx context.Context, name string, set api.RepositorySettings) (api.Repository, error) {
	parsed, err := r.localName(name)
	if err != nil {
		return api.Repository{}, err
	}
	turnsOn := set.PublishOnPush != nil && *set.PublishOnPush
	if turnsOn && parsed.owner != ownMine {
		return api.Repository{}, fmt.Errorf("%w: only repositories under me/ can be published on push: %s", api.ErrBadRequest, name)
	}
	if err := r.PublishRefusal(); err != nil && turnsOn {
		return api.Repository{}, fmt.Errorf("%w: %w; after each push, run dockchain publish %s:TAG",
			api.ErrBadRequest, err, parsed.name)
	}
	if set.PublishOnPush != nil && !*set.PublishOnPush && parsed.isGateway {
		return api.Repository{}, fmt.Errorf("%w: the setting publish_pushes publishes %s; change that, and restart the node",
			api.ErrBadRequest, name)
	}
	err = r.repositories.writes.update(func(tx kv.Txn) error {
		rec := repoRecord{Created: r.Now().UTC()}
		if _, err := load(tx, repoKey(parsed.name), &rec); err != nil {
			return err
		}
		if set.PublishOnPush != nil {
			rec.PublishOnPush = *set.PublishOnPush
		}
		return save(tx, repoKey(parsed.name), rec)
	})
	if err != nil {
		return api.Repository{}, err
	}
	return r.Repo(ctx, name)
}

// RemoveRepo deletes everything that was pushed to a repository, and its deletion markers. Published images are kept.
// Any that such a marker was hiding are served again.
func (r *Registry) RemoveRepo(ctx context.Context, name string) error {
	parsed, err := r.localName(name)
	if err != nil {
		return err
	}
	known, err := r.repositories.exists(parsed.name)
	if err != nil {
		return err
	}
	if !known {
		return fmt.Errorf("%w: repository %s", api.ErrNotFound, name)
	}
	return r.repositories.clear(ctx, parsed.name)
}

// localName parses name, and fails unless it is a repository that clients can push to.
func (r *Registry) localName(name string) (repository, error) {
	parsed, err := r.parseRepository(name)
	if refused := toRegistryError(err); refused != nil {
		return parsed, fmt.Errorf("%w: %s", api.ErrBadRequest, refused.Message)
	}
	if err == nil && !parsed.writable() {
		err = fmt.Errorf("%w: %s is not a repository of this node", api.ErrNotFound, name)
	}
	return parsed, err
}

func (r *Registry) describeRepo(tx kv.Txn, name string, whole bool) (api.Repository, error) {
	var rec repoRecord
	ok, err := load(tx, repoKey(name), &rec)
	if err == nil && !ok {
		err = fmt.Errorf("%w: repository %s", api.ErrNotFound, name)
	}
	if err != nil {
		return api.Repository{}, err
	}
	repo := api.Repository{Name: name, Created: rec.Created, PublishOnPush: rec.PublishOnPush || r.isGatewayName(name)}
	for tag := range tx.Each(tagKey(name, ""), "") {
		repo.TagCount++
		if !whole {
			continue
		}
		t, err := r.repositories.describeTag(tx, name, tag)
		if err != nil {
			return repo, err
		}
		repo.Tags = append(repo.Tags, t)
	}
	for range tx.Each(pendingKey(name, ""), "") {
		repo.Waiting++
	}
	return repo, tx.Err()
}

func (s *repoStore) describeTag(tx kv.Txn, name, tag string) (api.RepositoryTag, error) {
	var rec tagRecord
	var m manifestRecord
	var p pendingRecord
	_, err := load(tx, tagKey(name, tag), &rec)
	if err == nil {
		_, err = load(tx, manifestKey(name, rec.Digest), &m)
	}
	t := api.RepositoryTag{Tag: tag, Digest: rec.Digest.String(), MediaType: m.MediaType, Size: m.Size, Pushed: rec.Time}
	if err == nil {
		t.Waiting, err = load(tx, pendingKey(name, tag), &p)
		t.Tries, t.Error = p.Tries, p.Error
	}
	return t, err
}

// clearBatchSize limits the records deleted in one transaction.
const clearBatchSize = 500

// clear deletes all records of a repository. It deletes the repository's own record last, so that it can be repeated
// after a crash.
func (s *repoStore) clear(ctx context.Context, name string) error {
	for _, prefix := range []string{"tag/", "pending/", "referrer/", "manifest/", "link/", "gone/"} {
		for more := true; more; {
			if err := ctx.Err(); err != nil {
				return err
			}
			err := s.writes.free(func(tx kv.Txn) (err error) {
				more, err = clearSome(tx, prefix+name+":", prefix == "link/", name)
				return err
			})
			if err != nil {
				return err
			}
		}
	}
	return s.writes.free(func(tx kv.Txn) error { return tx.Delete(repoKey(name)) })
}

func clearSome(tx kv.Txn, prefix string, links bool, name string) (more bool, err error) {
	var keys []string
	for key := range tx.Each(prefix, "") {
		if more = len(keys) == clearBatchSize; more {
			break
		}
		keys = append(keys, key)
	}
	if err := tx.Err(); err != nil {
		return false, err
	}
	var errs []error
	for _, key := range keys {
		errs = append(errs, tx.Delete(prefix+key))
		if links {
			errs = append(errs, tx.Delete("used/"+key+":"+name))
		}
	}
	return more, errors.Join(errs...)
}
