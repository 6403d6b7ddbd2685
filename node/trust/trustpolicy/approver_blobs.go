package trustpolicy

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// repoBlob identifies a blob within a repository.
type repoBlob struct {
	repository string
	digest     digest.Digest
}

// maxApprovedBlobs bounds the cache of approved blobs.
const maxApprovedBlobs = 50_000

// A policyState is a version stamp for cached approvals of images. It changes when the policy file changes, and with
// every log entry that may withdraw a signature.
type policyState struct{ version, generation int }

func (ap *Approver) state() policyState {
	_, version, _ := ap.file.read()
	ap.decisions.mu.Lock()
	defer ap.decisions.mu.Unlock()
	return policyState{version, ap.decisions.generation}
}

// recordApproved caches that the config and layers of image root have passed the rules. The caller must read state
// before it evaluates the rules, so that a concurrent policy change invalidates the cache entries.
func (ap *Approver) recordApproved(u Use, root image.Descriptor, state policyState) {
	if doc, ok := ap.storedDocument(root); ok {
		for _, blob := range blobsOf(doc) {
			ap.approved.Set(repoBlob{u.Repositories[0], blob.Digest}, state)
		}
	}
}

// checkBlob returns an error unless the rules allow an image that contains the config or layer d. Checking manifests
// is not enough: Docker caches them, and then requests only the blobs. name is the repository as the client requested
// it, and u holds its canonical names.
func (ap *Approver) checkBlob(ctx context.Context, name string, u Use, d digest.Digest) error {
	if state, ok := ap.approved.Get(repoBlob{u.Repositories[0], d}); ok && state == ap.state() {
		return nil
	}
	var roots []image.Descriptor
	if u.Outside != "" {
		roots = ap.deps.ThirdParty.ManifestsWith(u.Outside, d)
	}
	for _, ih := range ap.deps.Inventory.WithBlob(d) {
		if held, ok := ap.deps.Inventory.Get(ih); ok {
			roots = append(roots, image.Descriptor{MediaType: held.Map.Image.MediaType, Digest: held.Map.Image.Digest})
		}
	}
	var refused error
	for _, root := range roots {
		err := ap.checkBlobIn(ctx, name, u, root, d)
		if err == nil {
			return nil
		}
		if refused == nil {
			refused = err
		}
	}
	if refused == nil {
		refused = Refusal(name+"@"+d.String(), ledger.Reason{
			Rule: RuleTrusted,
			Text: fmt.Sprintf("It is not part of any known image that your rules allow; pull %s by a tag.", name),
		})
	}
	return refused
}

// checkBlobIn returns an error unless the user's rules allow blob d as a part of image root. If root is an index
// without the required signatures, such as a list of referrers, the manifest that contains d must pass the rules by
// itself.
func (ap *Approver) checkBlobIn(ctx context.Context, name string, u Use, root image.Descriptor, d digest.Digest) error {
	target := name + "@" + root.Digest.String()
	if !image.IsIndex(root.MediaType) {
		return ap.checkPull(ctx, target, u, root)
	}
	err := ap.checkSigned(ctx, target, u, root.Digest)
	if err == nil {
		return nil
	}
	for _, m := range ap.childrenOf(root) {
		doc, ok := ap.storedDocument(m)
		if ok && containsDigest(blobsOf(doc), d) && ap.checkPull(ctx, target, u, m) == nil {
			return nil
		}
	}
	return err
}
