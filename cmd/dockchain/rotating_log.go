package main

import (
	"fmt"
	"io"
	"os"
	"sync"
)

// maxLogSize is the size in bytes at which a detached node's log is rotated. One previous log is kept.
const maxLogSize = 10 << 20

// rotatingLog is a size-limited writer for the log file that is the process's stderr, and so also receives Go crash
// reports. That file cannot be swapped, so rotation copies and truncates it.
type rotatingLog struct {
	mu   sync.Mutex
	file *os.File // the current log file, open for appending and reading
	old  string   // path of the rotated copy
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
		l.size = 0 // after a failure, retry in another max bytes
	}
	n, err := l.file.Write(b)
	l.size += int64(n)
	return n, err
}

// rotate copies the log to l.old and truncates it. A crash in between duplicates lines but loses none.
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
