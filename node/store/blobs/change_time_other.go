//go:build !linux && !darwin

package blobs

import "time"

// changeTime reports that a file's ctime is unknown on this system.
func changeTime(string) (time.Time, bool) { return time.Time{}, false }
