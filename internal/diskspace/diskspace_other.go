//go:build !linux && !darwin

package diskspace

import "errors"

// Of returns errors.ErrUnsupported on this platform.
func Of(string) (Space, error) { return Space{}, errors.ErrUnsupported }
