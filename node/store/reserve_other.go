//go:build !linux

package store

import (
	"errors"
	"os"
)

func allocate(f *os.File, from, n int64) error { return fill(f, from, n) }

func written(f *os.File) (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return onDisk(info), nil
}

func extend(*os.File, int64) error { return errors.ErrUnsupported }

func allocatePastEnd(*os.File, int64, int64) error { return errors.ErrUnsupported }
