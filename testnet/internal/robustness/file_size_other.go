//go:build !unix

package robustness

import "io/fs"

func sizeOnDisk(info fs.FileInfo) int64 { return info.Size() }
