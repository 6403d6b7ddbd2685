package fetch

import "context"

// Tags returns up to limit tags of the repository name, starting after the tag after. For the first page, where after
// is empty, it first syncs the author's log from peers. See [authorlog.Catalog.Tags].
func (f *Fetcher) Tags(ctx context.Context, name, after string, limit int) ([]string, error) {
	author, _, err := f.deps.Catalog.ParseRepo(name)
	if err != nil {
		return nil, err
	}
	t, err := f.deps.Catalog.ParseTarget(name)
	if err != nil {
		return nil, err
	}
	if author != f.deps.Me.ID && after == "" { // sync only for the first page, so pages are consistent
		if _, err := f.deps.Ledger.Head(author); err != nil {
			f.deps.Syncer.FetchAwaitedLog(ctx, author)
		} else if _, err := f.deps.Syncer.Refresh(ctx, author); err != nil {
			return nil, err
		}
	}
	if t, err = f.followRemoteMoves(ctx, t); err != nil {
		return nil, err
	}
	return f.deps.Catalog.Tags(t, after, limit)
}
