package damage

import (
	"io"
	"io/fs"
	"syscall"
	"testing"
)

func TestClassify(t *testing.T) {
	for cause, want := range map[error]bool{
		io.ErrUnexpectedEOF: true, syscall.ENOENT: true, syscall.EIO: true,
		syscall.ENOSPC: false, syscall.EACCES: false, syscall.EROFS: false, syscall.EMFILE: false, syscall.EAGAIN: false,
	} {
		if got := In(Classify("file", &fs.PathError{Err: cause}, "")) != nil; got != want {
			t.Errorf("%v counts as damage: %v, want %v", cause, got, want)
		}
	}
}
