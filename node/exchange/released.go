package exchange

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
)

// CountRuns has it count for how images stand what became of them on this user's own machines. It
// is called before Run.
func (x *Exchange) CountRuns(j trustpolicy.Journal) { x.services().Rater.SetJournal(j) }

// LoadedAs is the digest of the manifest of an image that was loaded into the Docker Engine from
// here. "": it was not, or is not known any more.
func (x *Exchange) LoadedAs(name, config string) string {
	return images.LoadedManifest(x.Store.Storage(), x.Index, name, config)
}

// ReleasedAs is the name of an image by its digest, where this user's author or one whom she trusts
// or named released it. "": nobody of them did.
func (x *Exchange) ReleasedAs(root string) string {
	d, err := digest.Parse(root)
	if err != nil {
		return ""
	}
	releases, err := x.Index.ByDigest(d)
	if err != nil {
		x.services().Log.Debug("who released an image is not known", "digest", d, "err", err)
	}
	name := ""
	for _, r := range releases {
		if trusted, err := x.services().Catalog.Trusts(r.Author); err != nil || !trusted && r.Author != x.Me.ID || r.Revoked != "" {
			continue
		}
		if as := x.services().Catalog.RefOf(r.Author, r.Repo, r.Tag); name == "" || r.Author == x.Me.ID {
			name = as
		}
	}
	return name
}
