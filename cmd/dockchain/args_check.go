package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/transport/lent"
)

// checkArgs rejects arguments that cannot name an image. It runs before the node or Docker is asked, so that a typo is
// not blamed on their absence.
func checkArgs(c command, args []string) error {
	if c.Command != nil && c.Flags().Lookup("file") != nil {
		for _, arg := range args {
			if err := checkNotImageFile(c, arg); err != nil {
				return err
			}
		}
	}
	if c.check == nil {
		return nil
	}
	err := c.check(args)
	if errors.Is(err, image.ErrBadReference) {
		return &usageError{err: err, command: c.CommandPath()}
	}
	return err
}

// checkSoleImage checks an only argument. Given several, a command reports each one and goes on with the others.
func checkSoleImage(args []string) error {
	if len(args) != 1 {
		return nil
	}
	return checkImageName(args[0])
}

// checkDockerSource checks a required first argument that may go to Docker.
func checkDockerSource(args []string) error { return checkDockerName(args[0]) }

// checkSources checks arguments that are images or files.
func checkSources(args []string) error {
	for _, arg := range args {
		if err := errors.Join(checkImageName(arg), checkSourceExists(arg)); err != nil {
			return err
		}
	}
	return nil
}

// isImageName reports whether arg can only be meant as the name of an image, and not as a file, link or digest.
func isImageName(arg string) bool {
	_, _, _, isPath := splitPath(arg)
	_, isDigest := image.BareDigest(strings.TrimPrefix(arg, "docker-daemon:"))
	lower := strings.ToLower(arg)
	isTorrent := isLink(arg) || strings.HasSuffix(lower, ".torrent")
	return !isPath && !isDigest && !pathExists(arg) && !isTorrent && strings.TrimSpace(lower) != sampleSource &&
		(isInEngine(arg) || strings.HasPrefix(arg, "docker:"))
}

// checkImageName returns an error if arg is a name with a malformed repository or tag. It leaves authors, hosts, digests
// and tag patterns to the node, which accepts several spellings of them.
func checkImageName(arg string) error {
	if !isImageName(arg) {
		return nil
	}
	name, _, _ := strings.Cut(image.Meant(strings.TrimPrefix(arg, "docker-daemon:")), "@")
	last := path.Base("/" + name)
	switch {
	case strings.Contains(name, " "):
		return fmt.Errorf("%w %.80q: it contains a space; a tag follows a colon, as in NAME:TAG", image.ErrBadReference, arg)
	case strings.Contains(last, "+"):
		return fmt.Errorf("%w %.80q: a tag cannot contain +; use _ instead, as helm does: %s",
			image.ErrBadReference, arg, strings.ReplaceAll(name, "+", "_"))
	case strings.ContainsAny(last, "*?[…") || strings.Contains(last, "..."):
		return nil
	}
	if _, err := image.ParseRef("me/" + last); err != nil {
		return fmt.Errorf("%w %.80q: want NAME or NAME:TAG, made of letters and digits joined by . _ or -",
			image.ErrBadReference, arg)
	}
	return nil
}

// checkDockerName is like checkImageName, for a name that goes to Docker as it was typed.
func checkDockerName(arg string) error {
	if err := checkImageName(arg); err != nil || !isImageName(arg) || strings.Contains(arg, "://") {
		return err
	}
	name, _, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(arg, "docker-daemon:")), "@")
	_, err := transport.DockerName(path.Base(name))
	return err
}

// checkSourceExists returns an error if source names a missing file or directory, and cannot be a release's name.
func checkSourceExists(source string) error {
	_, file, _, ok := splitPath(source)
	mayBeRelease := isNameInNetwork(source)
	if !ok || mayBeRelease || file == "" || isStream(file) || !lent.Works {
		return nil
	}
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return wrapNoFile(err)
	}
	return nil
}
