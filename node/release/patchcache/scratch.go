package patchcache

import (
	"context"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
)

// Disk is the part of [blobs.Store] that has the scratch files, and finds damaged layers.
type Disk interface {
	StagingDir() string
	NewScratch(context.Context) (*blobs.Scratch, context.Context)
	ScratchAvailable() int64
	CheckLater(digest.Digest)
}

// A scratchWriter counts what is written as scratch space.
type scratchWriter struct {
	w       io.Writer
	scratch *blobs.Scratch
}

func (s scratchWriter) Write(b []byte) (int, error) {
	if err := s.scratch.Grow(int64(len(b))); err != nil {
		return 0, err
	}
	return s.w.Write(b)
}
