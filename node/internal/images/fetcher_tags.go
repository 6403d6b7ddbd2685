package images

import "context"

// Tags lists the tags of an author's repository as [authorlog.Catalog.Tags] does, as its
// author has them now: a log that is not here is brought, and the others are refreshed.
func (f *Fetcher) Tags(ctx context.Context, name, after string, limit int) ([]string, error) {
	author, _, err := f.deps.Catalog.ParseRepo(name)
	if err != nil {
		return nil, err
	}
	t, err := f.deps.Catalog.ParseTarget(name)
	if err != nil {
		return nil, err
	}
	if author != f.deps.Me.ID && f.deps.Net != nil && after == "" { // the pages are of one list
		if _, err := f.deps.Ledger.Head(author); err != nil {
			f.deps.Syncer.FetchLog(ctx, author)
		} else if _, err := f.deps.Syncer.Refresh(ctx, author); err != nil {
			return nil, err
		}
	}
	if t, err = f.followRemoteMoves(ctx, t); err != nil {
		return nil, err
	}
	return f.deps.Catalog.Tags(t, after, limit)
}
