package patch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// A Workspace has the resources that one call of [Make] or one [Base] may use.
type Workspace struct {
	// Dir is the directory of the scratch files. They have no names, so a crash leaves none.
	Dir string
	// Grow, if set, is called before n bytes are written to them. An error ends the work.
	Grow func(n int64) error
	// Yield, if set, is called after every few milliseconds of work. It may block.
	Yield func()
}

// releaseInterval is the number of checkpoints after which mapped pages are left to the page cache.
const releaseInterval = 256

// A job is one call of Make, or the life of a Base. It owns the scratch files.
type job struct {
	ctx         context.Context
	workspace   Workspace
	checkpoints atomic.Int64
	files       []*os.File
	mapped      [][]byte
}

// checkpoint must be called after about each chunk of work. It fails if the job is to end.
func (j *job) checkpoint() error {
	if j.workspace.Yield != nil {
		j.workspace.Yield()
	}
	if count := j.checkpoints.Add(1); count%releaseInterval == 0 {
		for _, b := range j.mapped {
			_ = unix.Madvise(b, unix.MADV_DONTNEED) // at worst they count as the process's memory
		}
	}
	return context.Cause(j.ctx)
}

// A scratchFile asks the workspace of its job before each write.
type scratchFile struct {
	job  *job
	file *os.File
	size int64
}

func (j *job) newScratchFile() (*scratchFile, error) {
	f, err := os.CreateTemp(j.workspace.Dir, "patch-*")
	if err != nil {
		return nil, err
	}
	j.files = append(j.files, f)
	return &scratchFile{job: j, file: f}, os.Remove(f.Name())
}

func (f *scratchFile) Write(b []byte) (int, error) {
	if grow := f.job.workspace.Grow; grow != nil {
		if err := grow(int64(len(b))); err != nil {
			return 0, err
		}
	}
	n, err := f.file.Write(b)
	f.size += int64(n)
	return n, err
}

// mmap returns the bytes of f until its job is closed. Their capacity has hintPadding more.
func (f *scratchFile) mmap() ([]byte, error) {
	size := int(f.size)
	if _, err := f.Write(make([]byte, hintPadding)); err != nil {
		return nil, err
	}
	b, err := unix.Mmap(int(f.file.Fd()), 0, size+hintPadding, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("mapping a scratch file: %w", err)
	}
	f.job.mapped = append(f.job.mapped, b)
	return b[:size], nil
}

func (j *job) close() {
	for _, b := range j.mapped {
		_ = unix.Munmap(b) // it is a valid mapping
	}
	for _, f := range j.files {
		_ = f.Close() // it is deleted
	}
	j.mapped, j.files = nil, nil
}

// catchFaults calls f, which reads mapped files. It turns a bad sector into an error, which would else end the process.
func catchFaults(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = errors.New("the disk cannot read a scratch file")
		default:
			panic(cause)
		}
	}()
	return f()
}
