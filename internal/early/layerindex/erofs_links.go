package layerindex

import (
	"bytes"
	"encoding/binary"
	"os"
	"slices"
)

// The erofs package writes one inode for each name. This file makes hard links share one afterwards. The offsets are
// those of fs/erofs/erofs_fs.h in Linux.

// countLinks counts the names of each file below dir, and reports whether any has several.
func countLinks(dir *file, counts map[*entry]int) (found bool) {
	for _, f := range dir.children {
		if f.IsDir() {
			found = countLinks(f, counts) || found
		} else if counts[f.entry]++; counts[f.entry] > 1 {
			found = true
		}
	}
	return found
}

// A linker edits an EROFS image that this package has just written.
type linker struct {
	image  []byte
	inodes map[*entry]uint64 // of the first name of each file
}

// joinLinks points all names of a file in the image f at one inode.
func (t *Tree) joinLinks(f *os.File, size int64) error {
	l := linker{make([]byte, size), map[*entry]uint64{}}
	if _, err := f.ReadAt(l.image, 0); err != nil {
		return err
	}
	const rootInode = superblock + 14
	l.join(t.root, uint64(l.uint16(rootInode)))
	_, err := f.WriteAt(l.image, 0)
	return err
}

const superblock = 1024

func (l linker) uint16(at int) int { return int(binary.LittleEndian.Uint16(l.image[at:])) }
func (l linker) uint32(at int) int { return int(binary.LittleEndian.Uint32(l.image[at:])) }

func (l linker) join(dir *file, inode uint64) {
	const direntSize = 12
	for block := range slices.Chunk(l.directory(inode), blockSize) {
		nameAt := func(dirent int) int { return int(binary.LittleEndian.Uint16(block[dirent+8:])) }
		for at := 0; at < nameAt(0); at += direntSize {
			end := len(block)
			if at+direntSize < nameAt(0) {
				end = nameAt(at + direntSize)
			}
			f := dir.children[string(bytes.TrimRight(block[nameAt(at):end], "\x00"))]
			if f == nil { // such as ".."
				continue
			}
			own := binary.LittleEndian.Uint64(block[at:])
			if first, ok := l.inodes[f.entry]; ok {
				binary.LittleEndian.PutUint64(block[at:], first)
			} else if f.IsDir() {
				l.join(f, own)
			} else {
				l.inodes[f.entry] = own
			}
		}
	}
}

// directory returns the blocks of a directory. The erofs package puts them either wholly behind the inode, or elsewhere.
func (l linker) directory(inode uint64) []byte {
	const metadataBlock, inlineLayout = superblock + 40, 2
	at := l.uint32(metadataBlock)*blockSize + int(inode)*32
	format, xattrs, size := l.uint16(at), l.uint16(at+2), l.uint32(at+8)
	if format>>1&7 != inlineLayout {
		return l.image[l.uint32(at+16)*blockSize:][:size]
	}
	at += 32 << (format & 1) // a compact or an extended inode
	if xattrs > 0 {
		at += 12 + (xattrs-1)*4
	}
	return l.image[at:][:size]
}
