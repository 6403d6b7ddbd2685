//go:build !unix

package httpapi

import (
	"errors"
	"io/fs"
)

func shareWithGroup(string, fs.FileInfo) error { return errors.ErrUnsupported }
