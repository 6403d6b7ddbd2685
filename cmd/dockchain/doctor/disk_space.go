package doctor

import "github.com/dockchains/dockchain/internal/diskspace"

// Room tells the bytes and files that still fit on the disk of a directory.
func Room(dir string) (bytes, files uint64, err error) {
	s, err := diskspace.Of(dir)
	return s.Free, s.Files, err
}
