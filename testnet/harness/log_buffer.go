package testnet

import (
	"bytes"
	"sync"
	"testing"
)

// logBuffer captures the most recent log output of one node.
type logBuffer struct {
	name string

	mu       sync.Mutex
	text     []byte
	problems []string
}

// maxLogSize limits the captured log of each node, in bytes.
const maxLogSize = 256 << 10

// fatalPatterns are strings that fail the test if they appear in a node's log.
var fatalPatterns = [...]string{
	"panic: ", "DATA RACE", "fatal error: ", "goroutine 1 [", "[recovered]", "panic recovered", "panic serving",
	"record is not declared",
}

// newLogBuffer returns a logBuffer that, at the end of the test, reports fatalPatterns as errors and prints the log
// if the test failed.
func newLogBuffer(t testing.TB, name string) *logBuffer {
	b := &logBuffer{name: name}
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, line := range b.problems {
			t.Errorf("%s wrote: %s", b.name, line)
		}
		if t.Failed() && len(b.text) > 0 {
			t.Logf("log of %s:\n%s", b.name, b.text)
		}
	})
	return b
}

// Write appends p to the log and scans it for fatalPatterns. It expects complete lines.
func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, alarm := range fatalPatterns {
		if i := bytes.Index(p, []byte(alarm)); i >= 0 && len(b.problems) < 16 {
			b.problems = append(b.problems, string(p[i:min(len(p), i+400)]))
		}
	}
	b.text = append(b.text, p...)
	if len(b.text) > maxLogSize {
		b.text = append(b.text[:0], b.text[len(b.text)-maxLogSize/2:]...)
	}
	return len(p), nil
}

// Contains reports whether the captured log contains s.
func (b *logBuffer) Contains(s string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Contains(b.text, []byte(s))
}
