//go:build !linux && !darwin

package datadir

import "io/fs"

func ownerOf(fs.FileInfo) (user, group int) { return 0, 0 }
