package images

import "context"

// Tags lists the tags of an author's repository as [authorlog.Catalog.Tags] does, as its
// author has them now: a log that is not here is brought, and the others are refreshed.
func (fetcher *Fetcher) Tags(ctx context.Context, name, after string, limit int) ([]string, error) {
	author, _, err := fetcher.deps.Catalog.ParseRepo(name)
	if err != nil {
		return nil, err
	}
	t, err := fetcher.deps.Catalog.ParseTarget(name)
	if err != nil {
		return nil, err
	}
	if author != fetcher.deps.Me.ID && fetcher.deps.Net != nil && after == "" { // the pages are of one list
		if _, err := fetcher.deps.Ledger.Head(author); err != nil {
			fetcher.deps.Syncer.FetchLog(ctx, author)
		} else if _, err := fetcher.deps.Syncer.Refresh(ctx, author); err != nil {
			return nil, err
		}
	}
	if t, err = fetcher.followRemoteMoves(ctx, t); err != nil {
		return nil, err
	}
	return fetcher.deps.Catalog.Tags(t, after, limit)
}
