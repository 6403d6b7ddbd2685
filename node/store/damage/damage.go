// Package damage defines the error for a damaged file in a data directory. A full disk, a lock and a missing
// permission are not damage.
package damage

import (
	"errors"
	"fmt"
	"syscall"
)

// An Error says that a file or folder no longer holds what the node wrote.
type Error struct {
	Path  string
	Cause error
	Fix   string // the way back, if the reporter knows it
}

func (e *Error) Error() string { return fmt.Sprintf("%s is damaged: %v", e.Path, e.Cause) }
func (e *Error) Unwrap() error { return e.Cause }

// In returns the Error in err's chain, or nil.
func In(err error) *Error {
	found, _ := errors.AsType[*Error](err)
	return found
}

// Classify takes the error from reading and parsing a file that must exist. It returns an [*Error] if the file is
// invalid, missing or on a bad sector. It returns nil and other errors of the system unchanged.
func Classify(path string, err error, fix string) error {
	errno, isSystem := errors.AsType[syscall.Errno](err)
	if err == nil || (isSystem && errno != syscall.ENOENT && errno != syscall.EIO) {
		return err
	}
	return &Error{Path: path, Cause: err, Fix: fix}
}
