package main

import (
	"fmt"
	"io"
	"os"
	"sync"
)

// maxLogSize is how large the log of a node in the background gets, in bytes. Beside it there is
// one of the same size with what came before.
const maxLogSize = 10 << 20

// rotatingLog writes to a file that this process has as its standard error. The file
// cannot be replaced, so its content is copied to the old file, and then it is emptied. A crash report of
// the Go runtime is written there, too.
type rotatingLog struct {
	mu   sync.Mutex
	file *os.File // opened to append, and to read
	old  string   // the file for what came before
	max  int64
	size int64
}

func newRotatingLog(file *os.File, old string, max int64) (*rotatingLog, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, fmt.Errorf("opening the log: %w", err)
	}
	return &rotatingLog{file: file, old: old, max: max, size: info.Size()}, nil
}

func (l *rotatingLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.size > 0 && l.size+int64(len(b)) > l.max {
		if err := l.rotate(); err != nil {
			fmt.Fprintf(l.file, "cannot start a new log file: %v\n", err)
		}
		l.size = 0 // where that failed, it is tried again as much later
	}
	n, err := l.file.Write(b)
	l.size += int64(n)
	return n, err
}

// rotate copies the log, and empties it. A crash in between leaves it twice.
func (l *rotatingLog) rotate() error {
	old, err := os.OpenFile(l.old, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer old.Close()
	if _, err := io.Copy(old, io.NewSectionReader(l.file, 0, l.max)); err != nil {
		return err
	}
	return l.file.Truncate(0)
}
