package doctor

import "github.com/dockchains/dockchain/internal/filesys"

// Room returns the free bytes and inodes of the file system that contains dir.
func Room(dir string) (bytes, files uint64, err error) {
	s, err := filesys.SpaceOf(dir)
	return s.Free, s.Files, err
}
