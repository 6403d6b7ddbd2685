//go:build !linux && !darwin

package filesys

import "errors"

// SpaceOf returns errors.ErrUnsupported on this platform.
func SpaceOf(string) (Space, error) { return Space{}, errors.ErrUnsupported }
