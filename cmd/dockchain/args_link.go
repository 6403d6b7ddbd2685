package main

import (
	"strings"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// isLink reports whether arg is a magnet link, with or without markup around it. It is false for a bare infohash,
// which may be the name of an image.
func isLink(arg string) bool {
	return strings.ContainsAny(arg, ":%") && metainfo.IsMagnet(arg)
}

// unwrapLink returns the link in arg without the markup around it. It leaves a bare or malformed link unchanged, like
// any other argument.
func unwrapLink(arg string) string {
	if strings.HasPrefix(arg, "magnet:") || !isLink(arg) {
		return arg
	}
	m, err := metainfo.ParseMagnet(arg)
	if err != nil {
		return arg
	}
	return m.String()
}
