package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// sampleSource is the source of publish that stands for the quickstart's image. With its colon, it cannot be the name
// of an image in Docker.
const sampleSource = "sample:"

// buildSample writes an OCI layout with an image of this program to dir, and returns a description of the image.
func buildSample(ctx context.Context, dir string) (description string, err error) {
	program, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("finding this program: %w", err)
	}
	return buildLayout(ctx, dir, program, version())
}

// resolveSample replaces sampleSource by a temporary OCI layout, which cleanup removes. It returns any other source
// unchanged.
func resolveSample(ctx context.Context, source string) (_ string, cleanup func(), _ error) {
	if !strings.EqualFold(strings.TrimSpace(source), sampleSource) {
		return source, func() {}, nil
	}
	temp, err := os.MkdirTemp("", "dockchain-")
	if err != nil {
		return "", nil, err
	}
	cleanup = func() { _ = os.RemoveAll(temp) }
	layout := filepath.Join(temp, "sample") // the default name of the release
	if _, err := buildSample(ctx, layout); err != nil {
		cleanup()
		return "", nil, err
	}
	return "oci:" + layout, cleanup, nil
}
