package trustpolicy

import (
	"context"
	"fmt"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// repoBlob is a config or layer, asked for by the name of a repository.
type repoBlob struct {
	repository string
	digest     digest.Digest
}

// approvedBlobs are those of images that were let through, for clients ask for them next. They are
// forgotten with every change of the rules, and with news that may take a signature back.
type approvedBlobs struct {
	mu                        sync.Mutex
	policyVersion, generation int
	known                     map[repoBlob]bool
}

func (p *approvedBlobs) add(changes, news int, all []repoBlob) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.known == nil || p.policyVersion != changes || p.generation != news || len(p.known) > maxIndexedManifests {
		p.policyVersion, p.generation, p.known = changes, news, map[repoBlob]bool{}
	}
	for _, one := range all {
		p.known[one] = true
	}
}

func (p *approvedBlobs) has(changes, news int, one repoBlob) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.policyVersion == changes && p.generation == news && p.known[one]
}

// generations is what an answer of the rules rests on.
func (approver *Approver) generations() (changes, news int) {
	_, changes, _ = approver.file.read()
	approver.decisions.mu.Lock()
	defer approver.decisions.mu.Unlock()
	return changes, approver.decisions.generation
}

// recordApproved notes what is in an image that was let through. The caller asked since before.
func (approver *Approver) recordApproved(u Use, root image.Descriptor, changes, news int) {
	b, err := approver.deps.Seeder.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil {
		return
	}
	var all []repoBlob
	for _, l := range doc.Layers {
		all = append(all, repoBlob{u.Repositories[0], l.Digest})
	}
	if doc.Config != nil {
		all = append(all, repoBlob{u.Repositories[0], doc.Config.Digest})
	}
	approver.approved.add(changes, news, all)
}

// checkBlob is the refusal of a config or layer, or nil: one image that has it must be let
// through. Docker keeps manifests that it had once, and asks for no more than the parts.
func (approver *Approver) checkBlob(ctx context.Context, name string, u Use, d digest.Digest) error {
	if changes, news := approver.generations(); approver.approved.has(changes, news, repoBlob{u.Repositories[0], d}) {
		return nil
	}
	var roots []image.Descriptor
	if u.Outside != "" {
		roots = approver.deps.ThirdParty.ManifestsWith(u.Outside, d)
	}
	for _, ih := range approver.deps.Seeder.Inventory.WithBlob(d) {
		if held, ok := approver.deps.Seeder.Inventory.Get(ih); ok {
			roots = append(roots, image.Descriptor{MediaType: held.Map.Image.MediaType, Digest: held.Map.Image.Digest})
		}
	}
	var refused error
	for _, root := range roots {
		err := approver.checkPull(ctx, name+"@"+root.Digest.String(), u, root)
		if err == nil {
			return nil
		}
		if refused == nil {
			refused = err
		}
	}
	if refused == nil {
		refused = Refusal(name+"@"+d.String(), ledger.Reason{Rule: RuleTrusted, Text: fmt.Sprintf("It is not part of any known image that your rules allow; pull %s by a tag.", name)})
	}
	return refused
}
