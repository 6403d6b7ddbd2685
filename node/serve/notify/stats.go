package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
)

// Default and maximum number of repositories per page.
const (
	defaultLimit = 100
	maxLimit     = 1000
)

// Repositories returns one page of repository statistics, filtered and sorted as req specifies.
func (s *Service) Repositories(_ context.Context, req api.StatsRequest) (api.StatsPage, error) {
	less, err := order(req)
	if err != nil {
		return api.StatsPage{}, err
	}
	if req.Limit <= 0 {
		req.Limit = defaultLimit
	}
	req.Limit = min(req.Limit, maxLimit)
	s.flushForRead()
	page := api.StatsPage{Repositories: []api.RepositoryStats{}}
	err = s.bucket.View(func(tx kv.Txn) error {
		list, err := repositoriesIn(tx, strings.ToLower(req.Query))
		if err != nil {
			return err
		}
		slices.SortFunc(list, less)
		page.Total = len(list)
		from := 0
		if req.Last != "" {
			last, err := repositoryIn(tx, req.Last)
			if err != nil {
				return fmt.Errorf("the page after it: %w", err)
			}
			from, _ = slices.BinarySearchFunc(list, last, func(x, y repoRecord) int {
				return cmp.Or(less(x, y), -1) // find the first record after last
			})
		}
		page.Repositories = append(page.Repositories, list[from:min(from+req.Limit, len(list))]...)
		if n := len(page.Repositories); n > 0 && from+n < len(list) {
			page.Next = page.Repositories[n-1].Name
		}
		if !req.Actors {
			return nil
		}
		for i := range page.Repositories {
			r := &page.Repositories[i]
			for name := range tx.Each(actorPrefix+repoSubkey(r.Name, ""), "") {
				r.ActorNames = append(r.ActorNames, name)
			}
		}
		return tx.Err()
	})
	return page, err
}

func repositoriesIn(tx kv.Txn, query string) ([]repoRecord, error) {
	var list []repoRecord
	for name, value := range tx.Each(repoPrefix, "") {
		if !strings.Contains(name, query) {
			continue
		}
		var r repoRecord
		if err := json.Unmarshal(value, &r); err == nil {
			list = append(list, publicStats(r))
		}
	}
	return list, tx.Err()
}

// repositoryIn returns the statistics of the named repository, or ErrNotFound.
func repositoryIn(tx kv.Txn, name string) (repoRecord, error) {
	var r repoRecord
	if err := checkRepository(name); err != nil {
		return r, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	found, err := load(tx, repoPrefix+name, &r)
	if err == nil && !found {
		err = fmt.Errorf("%w: there are no statistics for %s", api.ErrNotFound, name)
	}
	return publicStats(r), err
}

// publicStats prepares r for display by clearing Deleted if the repository was pushed to afterwards.
func publicStats(r repoRecord) repoRecord {
	if r.LastPush.After(r.Deleted) {
		r.Deleted = time.Time{}
	}
	return r
}

// order returns the comparison function for req's sort order. Ties are broken by name.
func order(req api.StatsRequest) (func(x, y repoRecord) int, error) {
	by := map[string]func(x, y repoRecord) int{
		views.SortPulls:    func(x, y repoRecord) int { return cmp.Compare(x.Pulls, y.Pulls) },
		views.SortPushes:   func(x, y repoRecord) int { return cmp.Compare(x.Pushes, y.Pushes) },
		views.SortStars:    func(x, y repoRecord) int { return cmp.Compare(x.Stars, y.Stars) },
		views.SortLastPull: func(x, y repoRecord) int { return x.LastPull.Compare(y.LastPull) },
		views.SortLastPush: func(x, y repoRecord) int { return x.LastPush.Compare(y.LastPush) },
		views.SortName:     func(x, y repoRecord) int { return cmp.Compare(x.Name, y.Name) },
	}
	sort := cmp.Or(req.Sort, views.SortPulls)
	compare, ok := by[sort]
	if !ok {
		return nil, fmt.Errorf("%w: sort: %q is not one of pulls, pushes, stars, name, last_pull, last_push", api.ErrBadRequest, sanitizeLine(sort, 64))
	}
	sign := -1
	switch req.Order {
	case "asc":
		sign = 1
	case "desc":
	case "":
		if sort == views.SortName {
			sign = 1
		}
	default:
		return nil, fmt.Errorf("%w: order must be asc or desc", api.ErrBadRequest)
	}
	return func(x, y repoRecord) int {
		return cmp.Or(sign*compare(x, y), cmp.Compare(x.Name, y.Name))
	}, nil
}

// Repository returns the named repository's statistics, with breakdowns by day, tag and user.
func (s *Service) Repository(_ context.Context, name string) (api.RepositoryDetail, error) {
	s.flushForRead()
	d := api.RepositoryDetail{History: []api.StatsDay{}, ByTag: []api.StatsTag{}, ByActor: []api.StatsActor{}}
	err := s.bucket.View(func(tx kv.Txn) (err error) {
		if name, err = resolveRow(tx, name); err != nil {
			return err
		}
		if d.RepositoryStats, err = repositoryIn(tx, name); err != nil {
			return err
		}
		d.History = loadPrefix[api.StatsDay](tx, dayPrefix+repoSubkey(name, ""), d.History)
		d.ByTag = loadPrefix[api.StatsTag](tx, tagPrefix+repoSubkey(name, ""), d.ByTag)
		d.ByActor = loadPrefix[api.StatsActor](tx, actorPrefix+repoSubkey(name, ""), d.ByActor)
		return tx.Err()
	})
	slices.SortFunc(d.History, func(x, y api.StatsDay) int { return cmp.Compare(y.Day, x.Day) })
	for i := range d.ByTag {
		if t := &d.ByTag[i]; t.LastPush.After(t.Deleted) {
			t.Deleted = time.Time{}
		}
	}
	slices.SortFunc(d.ByTag, func(x, y api.StatsTag) int {
		return cmp.Or(y.LastPush.Compare(x.LastPush), y.LastPull.Compare(x.LastPull), cmp.Compare(x.Tag, y.Tag))
	})
	slices.SortFunc(d.ByActor, func(x, y api.StatsActor) int {
		return cmp.Or(y.Last.Compare(x.Last), cmp.Compare(x.Name, y.Name))
	})
	for _, a := range d.ByActor {
		d.ActorNames = append(d.ActorNames, a.Name)
	}
	slices.Sort(d.ActorNames)
	return d, err
}

// loadPrefix appends the records under prefix to list, skipping corrupt ones.
func loadPrefix[T any](tx kv.Txn, prefix string, list []T) []T {
	for _, value := range tx.Each(prefix, "") {
		var v T
		if err := json.Unmarshal(value, &v); err == nil {
			list = append(list, v)
		}
	}
	return list
}

// localUser is the user name under which this node's stars are stored.
const localUser = "me"

// Star adds or removes the local user's star on a repository.
func (s *Service) Star(_ context.Context, name string, on bool) error {
	if err := checkRepository(name); err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return s.bucket.Update(func(tx kv.Txn) error {
		name, err := resolveRow(tx, name)
		if err != nil {
			return err
		}
		key := starPrefix + repoSubkey(name, localUser)
		_, err = tx.Get(key)
		has := err == nil
		if err != nil && !errors.Is(err, kv.ErrNotFound) {
			return fmt.Errorf("reading a star: %w", err)
		}
		if has == on {
			return nil
		}
		b, err := s.newBatch(tx)
		if err != nil {
			return err
		}
		r, err := b.repository(name)
		if errors.Is(err, errFull) {
			return fmt.Errorf("%w: %w", api.ErrOverQuota, err)
		}
		if err != nil {
			return err
		}
		if on {
			r.Stars++
			err = tx.Set(key, nil)
		} else {
			r.Stars = max(r.Stars-1, 0)
			err = tx.Delete(key)
		}
		if err != nil {
			return fmt.Errorf("writing a star: %w", err)
		}
		return b.finish()
	})
}
