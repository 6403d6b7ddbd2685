package filesys

// This file reports the size and free space of a file system.

// Space describes the capacity of a file system.
type Space struct {
	Free, Size uint64 // bytes that ordinary users can still write, and total bytes
	Files      uint64 // free inodes
}
