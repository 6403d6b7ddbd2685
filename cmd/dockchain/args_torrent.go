package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// readTorrents replaces each .torrent file or magnet link file in targets with its magnet link.
func readTorrents(targets []string) (err error) {
	for i := range targets {
		if targets[i], err = resolveTarget(targets[i]); err != nil {
			return err
		}
	}
	return nil
}

// resolveTarget converts a command argument into a target for the node. A .torrent file or a file containing a magnet
// link is read locally and replaced by the magnet link.
func resolveTarget(arg string) (string, error) {
	if isLink(arg) {
		return unwrapLink(arg), nil
	}
	if !strings.EqualFold(filepath.Ext(arg), ".torrent") {
		return readLinkFile(arg), nil
	}
	b, err := loadFile(nil, arg, metainfo.MaxTorrentFile)
	if errors.Is(err, fs.ErrNotExist) && strings.Count(arg, "/") == 1 && arg[0] != '.' && arg[0] != '/' {
		return arg, nil // a repository name may end in .torrent
	}
	if err != nil {
		return "", err
	}
	link, err := fetch.MagnetOf(b)
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", arg, filetype.Explain(b, err))
	}
	return link, nil
}

// readLinkFile returns the magnet link in the named file, which may be plain text or a desktop shortcut. If name is
// not such a file, it returns name.
func readLinkFile(name string) string {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || info.Size() > maxLinkFile {
		return name
	}
	text, err := typed.ReadFile(name, maxLinkFile)
	if err != nil {
		return name
	}
	link := strings.TrimSpace(string(text))
	if _, after, ok := strings.Cut(link, "URL=magnet:"); ok {
		line, _, _ := strings.Cut(after, "\n")
		link = "magnet:" + line
	}
	if first, _, _ := strings.Cut(link, "\n"); !isLink(first) {
		return name
	}
	return unwrapLink(link)
}

// maxLinkFile bounds a file with a magnet link, in bytes.
const maxLinkFile = 64 << 10
