package publish

import (
	"context"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// errUnstaged means that a publication cannot be signed yet, because its registry lacks a part of the content.
var errUnstaged = errors.New("the content keeps changing while it is uploaded")

// A stage is the part of a publication whose keeper is a registry. Only the command can upload there, so the
// publication waits for it. A refused layer then signs nothing.
type stage struct {
	name      string // chosen by the command; "" if nothing waits for an upload
	documents [][]byte
	isStaged  map[digest.Digest]bool // images and documents

	nextMaps      []image.TorrentMap
	nextDocuments [][]byte
}

// checkStaged returns errUnstaged if the registry lacks content of pub, which [publication.awaitStage] then uploads.
// It first runs the checks of signing, so that no byte of a release leaves that would be refused.
func (pub *publication) checkStaged(ctx context.Context) error {
	s := &pub.stage
	if s.name == "" {
		return nil
	}
	if s.isStaged == nil {
		s.isStaged = map[digest.Digest]bool{}
	}
	s.nextMaps, s.nextDocuments = nil, nil
	for _, r := range pub.releases {
		if root := r.release.Image.Digest; !s.isStaged[root] {
			s.isStaged[root] = true
			s.nextMaps = append(s.nextMaps, r.torrents.Map)
		}
	}
	for _, document := range s.documents {
		if d := digest.FromBytes(document); !s.isStaged[d] {
			s.isStaged[d] = true
			s.nextDocuments = append(s.nextDocuments, document)
		}
	}
	if len(s.nextMaps)+len(s.nextDocuments) == 0 {
		return nil
	}
	if err := pub.publisher.deps.Signer.CheckAll(ctx, pub.entries); err != nil {
		return fmt.Errorf("signing the release: %w", err)
	}
	return errUnstaged
}

// awaitStage returns once the command has uploaded what [publication.checkStaged] has found.
func (pub *publication) awaitStage(ctx context.Context) error {
	return pub.publisher.deps.Stage(ctx, pub.stage.name, pub.stage.nextMaps, pub.stage.nextDocuments)
}
