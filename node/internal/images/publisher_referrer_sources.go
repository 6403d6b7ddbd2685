package images

import (
	"context"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// referrerSources are where the signatures of an image may be, besides the repository that it is
// published to.
type referrerSources struct {
	pushed   string             // another repository here, "me/NAME", or ""
	imported *importedReferrers // nil: nothing
}

// importedReferrers is what came with an image from where it was imported: from a registry or a layout.
type importedReferrers struct {
	mu        sync.Mutex
	bySubject map[digest.Digest]Attached
}

// newImportedReferrers has the importer of a request bring what the source has beside the image.
func newImportedReferrers(req *PublishRequest) *importedReferrers {
	b := &importedReferrers{bySubject: map[digest.Digest]Attached{}}
	req.Attach = func(subject digest.Digest, a Attached) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.bySubject[subject] = a
	}
	return b
}

func (b *importedReferrers) attached(subject digest.Digest) Attached {
	if b == nil {
		return Attached{}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bySubject[subject]
}

// collectReferrers gathers what refers to a manifest. The signatures that several sources have under
// one tag are put together.
func (p *Publisher) collectReferrers(ctx context.Context, ref image.Ref, others referrerSources, subject digest.Digest) (all Attached, err error) {
	names := []string{ref.Name()}
	if others.pushed != "" && others.pushed != ref.Name() {
		names = append(names, others.pushed)
	}
	found := []Attached{others.imported.attached(subject)}
	for _, name := range names {
		a, err := p.deps.Pushed.Attached(name, subject)
		if err != nil {
			return all, err
		}
		found = append(found, a)
	}
	for _, a := range found {
		all.Referrers = append(all.Referrers, a.Referrers...)
		all.Deleted = all.Deleted || a.Deleted
		if all.Tags, err = p.mergeTags(ctx, all.Tags, a.Tags); err != nil {
			return all, err
		}
	}
	return all, nil
}
