//go:build !linux && !darwin

package diskspace

import "errors"

// Of cannot tell on this system.
func Of(string) (Space, error) { return Space{}, errors.ErrUnsupported }
