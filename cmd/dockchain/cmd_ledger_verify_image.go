package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport"
)

// errImageMismatch means that an image does not match the digest in its proof.
var errImageMismatch = errors.New("this is not the image that was signed")

// errNoAttachedProof means that a layout or archive contains no proof for its image.
var errNoAttachedProof = errors.New("there is no proof with this image")

// checkProvedImage verifies that the image in the layout or archive source is complete and has the digest want.
func checkProvedImage(ctx context.Context, source, want string) error {
	scratch, err := transport.NewScratch()
	if err != nil {
		return err
	}
	defer scratch.Close()
	_, path, ref, _ := splitPath(source)
	return sameImage(ctx, scratch, path, ref, want)
}

// sameImage verifies that the image ref in the layout or archive at path has the digest want. A single platform of a
// multi-platform image counts as a match.
func sameImage(ctx context.Context, scratch *transport.Scratch, path, ref, want string) error {
	read := func(ref string) (string, error) {
		d, err := transport.ReadArchive(ctx, path, ref, scratch, nil)
		return d.Digest.String(), classifyImageError(ctx, err)
	}
	found, err := read(want)
	if err != nil && !errors.Is(err, transport.ErrNoSuchImage) {
		return err
	}
	if err == nil && ref == "" {
		return nil
	}
	named, nerr := read(ref)
	switch {
	case nerr != nil:
		return nerr
	case named == want, err == nil && named == found:
		return nil
	}
	return fmt.Errorf("%w: the image is %s, but the proof is about %s", errImageMismatch, named, want)
}

// verifyAttached verifies the release proofs stored with the image in source, an OCI layout or archive. It prints the
// first proof that satisfies the user's trust rules, which the by argument holds.
func verifyAttached(ctx context.Context, g *global, by api.Checking, source string) error {
	scratch, err := transport.NewScratch()
	if err != nil {
		return err
	}
	defer scratch.Close()
	_, path, ref, _ := splitPath(source)
	all, err := transport.ReadBeside(ctx, path, api.ProofType, api.MaxSignaturesFile, scratch)
	if err != nil {
		return err
	}
	found, err := api.CheckedSignatures{}, errNoAttachedProof
	for _, one := range all {
		res, cerr := checkProof(one.Content, by)
		if cerr == nil && res.Digest != one.Subject.String() {
			cerr = fmt.Errorf("%w: it is about another image", errBadProof)
		}
		if cerr == nil {
			cerr = sameImage(ctx, scratch, path, ref, res.Digest)
		}
		switch {
		case cerr == nil && (err != nil || found.Refusal() != nil):
			found, err = res, nil
		case cerr != nil && err != nil:
			err = cerr
		}
	}
	if err != nil {
		return err
	}
	return g.printProof(found)
}

// classifyImageError wraps err in errImageMismatch if it indicates altered content. Errors for missing, unreadable or
// incomplete images are returned unchanged.
func classifyImageError(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	for _, other := range []error{
		transport.ErrNoSuchImage, transport.ErrSeveral, transport.ErrBadArchive, transport.ErrIncomplete,
		transport.ErrUnreadable, fs.ErrNotExist,
	} {
		if errors.Is(err, other) {
			return err
		}
	}
	return fmt.Errorf("%w: %w", errImageMismatch, err)
}
