//go:build !linux && !darwin

package store

import "io/fs"

func diskRoom(string) (free, all int64, known bool) { return 0, 0, false }

func onDisk(info fs.FileInfo) int64 { return info.Size() }
