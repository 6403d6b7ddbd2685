//go:build !unix

package lent

import (
	"errors"
	"os"
)

// Works reports whether this platform can pass file descriptors.
const Works = false

func rightsTo(*os.File) ([]byte, error) { return nil, errors.ErrUnsupported }

func received([]byte, string) *os.File { return nil }

func inherited(int, string) (*os.File, error) { return nil, errors.ErrUnsupported }
