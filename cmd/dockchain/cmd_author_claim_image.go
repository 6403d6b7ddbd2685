package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream/push"
)

// proveNamespace proves that the user owns a registry namespace, by pushing an image there that contains the user's
// author id. With --print it writes the image to stdout instead. The CLI pushes, not the node, because the registry
// login is the user's.
func proveNamespace(ctx context.Context, g *global, o claimOptions, namespace string) error {
	var img nameproof.Image
	var keeper registryKeeper
	if err := g.withData(ctx, func(c *api.Client) error {
		me, err := c.Author(ctx, "me")
		if err != nil {
			return err
		}
		img = nameproof.NewImage(me.Author)
		return keeper.readClaims(ctx, c)
	}); err != nil {
		return fmt.Errorf("claiming %s: %w", namespace, err)
	}
	place := nameproof.Location(namespace)
	if o.print {
		if f, ok := g.ui.out.(*os.File); ok && isTerminal(f) {
			return &usageError{err: errors.New("--print writes an archive; redirect it into a file: > proof.tar"), command: "dockchain author claim"}
		}
		g.ui.note("push it unchanged: skopeo copy --preserve-digests oci-archive:FILE docker://%s; then run this command without --print", place)
		return writeProof(ctx, g.ui.out, img)
	}
	pushed, err := pushProof(ctx, namespace, img)
	if push.IsDenied(err) {
		return &nameError{
			fmt.Errorf("pushing %s: %w", place, err),
			"log in with docker login or podman login as somebody who may push there, or write the image to a file with --print",
		}
	}
	isKeeper := keeper.named == namespace
	if err != nil {
		err = unsignedError(fmt.Errorf("%s could not be pushed: %w", place, err))
		if isKeeper {
			return keeper.formerError(err, "")
		}
		return &nameError{err, "repeat the command"}
	}
	if pushed {
		g.ui.note("pushed %s", place)
	}
	if !isKeeper || o.noWait {
		return nil
	}
	return awaitKeepersProof(ctx, g, namespace)
}

// pushProof pushes img to namespace, unless that has it already.
func pushProof(ctx context.Context, namespace string, img nameproof.Image) (pushed bool, _ error) {
	repository, err := push.Open(registrykeeper.Repository(namespace), "dockchain/"+version())
	proof := push.Image{Tag: nameproof.Tag, Manifest: img.Manifest, Blobs: []push.Blob{push.BlobOf(img.Layer), push.BlobOf(img.Config)}}
	if err != nil || repository.Has(ctx, proof) {
		return false, err
	}
	return true, repository.Push(ctx, proof)
}

func writeProof(ctx context.Context, w io.Writer, img nameproof.Image) error {
	files, err := transport.NewScratch()
	if err != nil {
		return err
	}
	defer files.Close()
	for _, b := range [][]byte{img.Manifest, img.Config, img.Layer} {
		if err := files.Put(ctx, digest.FromBytes(b), int64(len(b)), bytes.NewReader(b)); err != nil {
			return err
		}
	}
	root := ocispec.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: img.Digest(), Size: int64(len(img.Manifest))}
	return transport.WriteNamedArchive(ctx, w, root, nameproof.Tag, nil, files, nil)
}
