package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/trust/archive"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// errNoAttachedProof means that a layout or archive contains no proof for its image.
var errNoAttachedProof = errors.New("there is no proof with this image")

// hashImage hashes the image in the layout or archive source, as dockchain verify does.
func hashImage(ctx context.Context, source string) (transport.Passed, error) {
	h, err := transport.NewHasher()
	if err != nil {
		return transport.Passed{}, err
	}
	defer h.Close()
	_, path, ref, _ := splitPath(source)
	img, err := h.HashPath(ctx, path, ref, nil)
	return img, classifyImageError(ctx, err)
}

// verifyImage judges the image in source with each of the proofs. It prints the first result that accepts the image,
// or else a refusal.
func verifyImage(ctx context.Context, g *global, by authorlog.Checking, source string, proofs ...[]byte) error {
	img, err := hashImage(ctx, source)
	if err != nil {
		return err
	}
	var refused *authorlog.CheckedSignatures
	failure := errNoAttachedProof
	for _, proof := range proofs {
		res, err := archive.CheckProof(ctx, img, proof, by)
		switch {
		case err != nil:
			failure = classifyProofError(err)
		case res.Refusal() != nil:
			refused = &res
		default:
			return g.printAccepted(res)
		}
	}
	if refused != nil {
		return g.printProof(*refused)
	}
	return failure
}

// printAccepted prints the proof of an accepted image, and warns if only strangers signed it.
func (g *global) printAccepted(res authorlog.CheckedSignatures) error {
	if err := g.printProof(res); err != nil {
		return err
	}
	vouches := func(s authorlog.CheckedSignature) bool { return s.Trusted && s.State == people.Good }
	if !slices.ContainsFunc(res.Signatures, vouches) {
		g.ui.note("nobody you trust vouches for this image, and anyone can use any name; " +
			"to trust a signer: dockchain trust add NAME AUTHOR")
	}
	if res.Kind != api.ProofEntry { // printProof has said that this kind shows no revocation at all
		g.ui.note("a proof knows nothing of later revocations; dockchain verify asks for the author's newest log")
	}
	return nil
}

// verifyAttached judges the image in source, an OCI layout or archive, with the proofs that are stored beside it.
func verifyAttached(ctx context.Context, g *global, by authorlog.Checking, source string) error {
	scratch, err := transport.NewScratch()
	if err != nil {
		return err
	}
	defer scratch.Close()
	_, path, _, _ := splitPath(source)
	all, err := transport.ReadBeside(ctx, path, api.ProofType, authorlog.MaxSignaturesFile, scratch)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return errNoAttachedProof
	}
	var proofs [][]byte
	for _, one := range all {
		proofs = append(proofs, one.Content)
	}
	return verifyImage(ctx, g, by, source, proofs...)
}

// classifyImageError wraps err in trustpolicy.ErrOtherImage if it indicates altered content. Errors for missing,
// unreadable or incomplete images are returned unchanged.
func classifyImageError(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	for _, other := range []error{
		api.ErrNoSuchImage, api.ErrSeveralImages, api.ErrBadArchive, api.ErrIncompleteImage,
		api.ErrUnreadableFile, transport.ErrAmbiguous, fs.ErrNotExist,
	} {
		if errors.Is(err, other) {
			return err
		}
	}
	return fmt.Errorf("%w: %w", trustpolicy.ErrOtherImage, err)
}
