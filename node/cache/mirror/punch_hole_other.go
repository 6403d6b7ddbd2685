//go:build !linux

package mirror

import "os"

func punchHole(*os.File, int64, int64) {}
