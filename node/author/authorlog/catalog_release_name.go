package authorlog

import "github.com/opencontainers/go-digest"

// ReleasedAs returns the name under which this node's author, or else a trusted or aliased one, released the digest
// root. It returns "" if none of them did.
func (c *Catalog) ReleasedAs(root string) string {
	d, err := digest.Parse(root)
	if err != nil {
		return ""
	}
	releases, err := c.deps.Index.ByDigest(d)
	if err != nil {
		c.log.Debug("cannot look up the releases of an image", "digest", d, "err", err)
	}
	name := ""
	for _, r := range releases {
		trusted, err := c.Trusts(r.Author)
		if err != nil || (!trusted && r.Author != c.deps.Me.ID) || r.Revoked != "" {
			continue
		}
		if as := c.RefOf(r.Author, r.Repo, r.Tag); name == "" || r.Author == c.deps.Me.ID {
			name = as
		}
	}
	return name
}
