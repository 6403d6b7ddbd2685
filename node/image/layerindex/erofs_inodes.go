package layerindex

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
)

// This file reads and edits a finished image. The offsets are those of fs/erofs/erofs_fs.h in Linux.
const (
	superblock      = 1024
	rootInodeAt     = superblock + 14
	metadataBlockAt = superblock + 40
	uuidAt          = superblock + 48
	labelAt         = superblock + 64
	deviceTableAt   = superblock + 88

	// The device table follows the superblock. Its offset counts in units of 128 bytes.
	deviceTable = (superblock + 128) / 128

	// An inode's number is its offset in the metadata, in units of inodeUnit.
	inodeUnit = 32
)

// A rawImage is an EROFS image that this package has written. If it is damaged, its methods may miss entries.
type rawImage []byte

// A dirent is an entry of a directory, in its place in a rawImage.
type dirent []byte

const direntSize = 12

func (d dirent) inode() uint64     { return binary.LittleEndian.Uint64(d) }
func (d dirent) setInode(n uint64) { binary.LittleEndian.PutUint64(d, n) }
func (d dirent) nameAt() int       { return int(binary.LittleEndian.Uint16(d[8:])) }
func (d dirent) isSymlink() bool   { return d[10] == 7 }
func (d dirent) isDir() bool       { return d[10] == 2 }

// slice returns size bytes at an offset, or nil.
func (m rawImage) slice(at, size uint64) []byte {
	if at > uint64(len(m)) || size > uint64(len(m))-at {
		return nil
	}
	return m[at : at+size]
}

// number decodes an integer of size bytes.
func (m rawImage) number(at, size uint64) uint64 {
	var b [8]byte
	copy(b[:], m.slice(at, size))
	return binary.LittleEndian.Uint64(b[:])
}

func (m rawImage) root() uint64 { return m.number(rootInodeAt, 2) }

func (m rawImage) offsetOf(inode uint64) uint64 {
	return m.number(metadataBlockAt, 4)*blockSize + inode*inodeUnit
}

// directory returns the blocks of a directory. The erofs package puts them either wholly behind the inode, or elsewhere.
func (m rawImage) directory(inode uint64) []byte {
	const inlineLayout = 2
	at := m.offsetOf(inode)
	format, xattrs, size := m.number(at, 2), m.number(at+2, 2), m.number(at+8, 4)
	if format>>1&7 != inlineLayout {
		return m.slice(m.number(at+16, 4)*blockSize, size)
	}
	at += inodeUnit << (format & 1) // a compact or an extended inode
	if xattrs > 0 {
		at += 12 + (xattrs-1)*4
	}
	return m.slice(at, size)
}

// entries yields the entries of a directory by name, "." and ".." included.
func (m rawImage) entries(inode uint64) iter.Seq2[string, dirent] {
	return func(yield func(string, dirent) bool) {
		for block := range slices.Chunk(m.directory(inode), blockSize) {
			if len(block) < direntSize {
				return
			}
			end := len(block) // of the next name; the names follow the entries
			for i := min(dirent(block).nameAt(), end)/direntSize - 1; i >= 0; i-- {
				d := dirent(block[i*direntSize:])
				start := min(d.nameAt(), end)
				if !yield(string(bytes.TrimRight(block[start:end], "\x00")), d) {
					return
				}
				end = start
			}
		}
	}
}

// joinLinks points all names of each file below dir at one inode, because the erofs package writes one for each name.
// seen holds the inodes of the files so far.
func (m rawImage) joinLinks(dir *file, inode uint64, seen map[*entry]uint64) {
	for name, d := range m.entries(inode) {
		switch f := dir.children[name]; {
		case f == nil: // such as ".."
		case f.IsDir():
			m.joinLinks(f, d.inode(), seen)
		case seen[f.entry] != 0:
			d.setInode(seen[f.entry])
		case f.links > 1:
			seen[f.entry] = d.inode()
		}
	}
}
