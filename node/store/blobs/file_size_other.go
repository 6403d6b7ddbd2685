//go:build !linux && !darwin

package blobs

import "io/fs"

// onDisk returns the size of a file. Holes cannot be detected on this system.
func onDisk(info fs.FileInfo) int64 { return info.Size() }
