package world

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"github.com/opencontainers/go-digest"
)

// Probe asks for the named manifests, which are in one repository. Then it asks that repository for each part of img,
// whatever the earlier answers were. It returns the paths at which it got bytes of img.
func (c Client) Probe(img *Image, names ...string) (found []string) {
	repo, _ := splitName(names[0])
	c.start(repo, func(ctx context.Context, s *session) error {
		ask := func(path string, d digest.Digest) {
			if s.receives(ctx, path, d) {
				found = append(found, shortName(repo)+"/"+path)
			}
		}
		for _, name := range names {
			_, ref := splitName(name)
			ask("manifests/"+ref, img.Root.Digest)
		}
		ask("manifests/"+img.Root.Digest.String(), img.Root.Digest)
		for d := range img.Blobs {
			ask("blobs/"+d.String(), d)
		}
		if ctx.Err() != nil {
			c.machine.w.t.Errorf("%s probes %s: %v", c, repo, context.Cause(ctx))
		}
		return nil
	}).Wait()
	return found
}

// receives reports whether the answer for path is blob d, or its beginning.
func (s *session) receives(ctx context.Context, path string, d digest.Digest) bool {
	res, err := s.request(ctx, http.MethodGet, path, "")
	if err != nil {
		return false
	}
	defer res.Body.Close()
	b, _ := io.ReadAll(res.Body) // a part counts too
	return len(b) > 0 && bytes.HasPrefix(s.machine.w.blob(d), b)
}

// WantNoPartOf checks that [Client.Probe] finds nothing. The default for names is the image's own.
func (c Client) WantNoPartOf(img *Image, names ...string) {
	c.machine.w.t.Helper()
	if len(names) == 0 {
		names = []string{img.Name}
	}
	if found := c.Probe(img, names...); len(found) > 0 {
		c.machine.w.t.Errorf("%s got parts of %s: %q", c, img.Name, found)
	}
}
