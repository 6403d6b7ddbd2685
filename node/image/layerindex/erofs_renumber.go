package layerindex

import (
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"slices"
)

// The layout of a renumbered image, in bytes. All numbers are at least 2^34, above those of ext4, and of XFS up to 4 TiB.
const (
	// RenumberedSize is the size of the file. Block numbers have 32 bits.
	RenumberedSize = 1<<32*blockSize - 1<<20
	// Each slot has denseSize bytes for a copy of the whole image.
	denseStart, denseSize = 1 << 39, 1 << 27
	// stride is the precision of a float64 near 2^64. Spaced inodes are one stride apart. Several slots share a region,
	// and each takes another block of every stride. None takes the middle one, where rounding is ambiguous.
	stride                  = 2048 * inodeUnit
	slotsPerRegion          = stride/blockSize - 1
	spacedStart, regionSize = 1<<40 + stride/2 + blockSize, 1 << 35
	// Slots is the number of slots.
	Slots = 1 << 40 / regionSize * slotsPerRegion
)

// Renumber copies an EROFS image to the sparse file out, with the inode numbers of a slot. Slots have no numbers in common.
// The overlay option xino is not enough for that: some mounts lack it, and a container can have several overlays.
//
// With that option, numbers use their highest bits, and JavaScript rounds them: npm would take neighbouring files for hard
// links of each other. So the inodes that programs recognize by number are spaced out, which takes a block of the disk for
// each. These are directories, symbolic links and files with several names.
func Renumber(out io.WriterAt, image []byte, slot int) error {
	m := rawImage(slices.Clone(image))
	// overlayfs saves the UUID and the number of a file that it copies up, so both must change together.
	uuid := sha256.Sum256(fmt.Append(nil, slot, sha256.Sum256(image)))
	copy(m.slice(uuidAt, labelAt-uuidAt), uuid[:])
	// The erofs package gives the superblock's own offset. Linux would take the label for the range of addresses that
	// belongs to the tar, and look there for inodes.
	copy(m.slice(deviceTableAt, 2), []byte{deviceTable, 0})

	dense := denseStart + uint64(slot)*denseSize
	spaced := spacedStart + uint64(slot/slotsPerRegion)*regionSize + uint64(slot%slotsPerRegion)*blockSize
	parts := map[uint64][]byte{dense: m} // by their offset in the metadata
	names := m.namesByInode()
	inodes := slices.Sorted(maps.Keys(names))
	for i, inode := range inodes {
		from, to := m.offsetOf(inode), uint64(len(m))
		if i+1 < len(inodes) {
			to = m.offsetOf(inodes[i+1])
		}
		at := dense + from
		if all := names[inode]; len(all) > 1 || all[0].isSymlink() { // a directory is also named "."
			at = spaced + from%blockSize // inline data must stay within a block
			parts[at] = m[from:to]
			spaced += ((to-from+blockSize)/stride + 1) * stride
		}
		for _, d := range names[inode] {
			d.setInode(at / inodeUnit)
		}
	}
	for _, at := range slices.Sorted(maps.Keys(parts)) {
		if _, err := out.WriteAt(parts[at], int64(at+m.offsetOf(0))); err != nil {
			return err
		}
	}
	_, err := out.WriteAt(m, 0) // for the superblock, the root and the blocks of data
	return err
}

// namesByInode returns the entries of all directories, except those for the root, whose number has only 16 bits.
func (m rawImage) namesByInode() map[uint64][]dirent {
	names, size := map[uint64][]dirent{}, uint64(len(m))
	for todo := []uint64{m.root()}; len(todo) > 0; todo = todo[1:] {
		for _, d := range m.entries(todo[0]) {
			inode := d.inode()
			if inode == m.root() || inode >= size || m.offsetOf(inode) >= size {
				continue
			}
			if d.isDir() && names[inode] == nil {
				todo = append(todo, inode)
			}
			names[inode] = append(names[inode], d)
		}
	}
	return names
}
