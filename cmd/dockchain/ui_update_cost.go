package main

import (
	"fmt"

	"github.com/dockchains/dockchain/internal/units"
)

// uncompressedBuild builds an image whose updates cost only what has changed.
const uncompressedBuild = "docker build --output type=image,name=NAME,compression=uncompressed,force-compression=true ."

// isCostlyUpdate reports whether an image of the given size has enough bytes in changed compressed layers to advise
// another way of building it.
func isCostlyUpdate(compressed, size int64) bool {
	const small, large = 4 << 20, 100 << 20
	return compressed >= min(max(size/10, small), large)
}

// adviseUncompressed says how to build uncompressed layers, if the update is costly.
func (u *ui) adviseUncompressed(compressed, size int64) {
	if isCostlyUpdate(compressed, size) {
		u.note("An update to this release downloads %s of compressed layers, however little changed in them. "+
			"For smaller updates, build uncompressed layers:", units.Bytes(compressed))
		fmt.Fprintln(u.err, "  "+uncompressedBuild) // a note would wrap it
	}
}
