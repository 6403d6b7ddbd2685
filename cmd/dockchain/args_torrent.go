package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/typed"
)

// readTorrents puts magnet links in place of the files among targets that hold one.
func readTorrents(targets []string) (err error) {
	for i := range targets {
		if targets[i], err = resolveTarget(targets[i]); err != nil {
			return err
		}
	}
	return nil
}

// resolveTarget is what names an image for the node. A .torrent file is read here, on this
// machine, and becomes the magnet link that says the same.
func resolveTarget(arg string) (string, error) {
	if !strings.EqualFold(filepath.Ext(arg), ".torrent") {
		return readLinkFile(arg), nil
	}
	b, err := loadFile(nil, arg, api.MaxTorrentFile)
	if errors.Is(err, fs.ErrNotExist) && strings.Count(arg, "/") == 1 && arg[0] != '.' && arg[0] != '/' {
		return arg, nil // a repository may be called so
	}
	if err != nil {
		return "", err
	}
	link, err := api.MagnetOf(b)
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", arg, err)
	}
	return link, nil
}

// readLinkFile is the magnet link that a file holds, alone or as the shortcut of a desktop, or
// the name itself where it is of no such file.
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
	if !strings.HasPrefix(strings.ToLower(typed.Word(link)), "magnet:") {
		return name
	}
	return link
}

// maxLinkFile bounds a file with a magnet link, in bytes.
const maxLinkFile = 64 << 10
