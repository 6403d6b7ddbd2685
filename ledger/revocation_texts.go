package ledger

import (
	"cmp"
	"fmt"
)

// TextsEnded returns why the title, description or README that the entry e gave its repository no longer holds, or ""
// if it holds. These texts belong to the repository, so they outlast the revocation of a tag. Everything else that
// invalidates e ends them, such as the revocation of its digest or key, or a recovery that voids it.
func (l *Ledger) TextsEnded(e *Entry) (why string, _ error) {
	why, _, err := l.checkRevocation(e, func(c revocationCheck) (string, error) {
		c.ignoresTags = true
		return c.reason()
	})
	if err != nil {
		return "", fmt.Errorf("looking up entry %d of %s: %w", e.Index, e.Author, err)
	}
	return cmp.Or(l.FaultReason(e), why), nil
}

// withoutTag returns a copy of the release e that no withdrawal of a tag covers.
func withoutTag(e *Entry) *Entry {
	untagged, release := *e, *e.Release
	release.Tag = ""
	untagged.Statement, untagged.Release = &release, &release
	return &untagged
}
