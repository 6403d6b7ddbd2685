package testnet

import (
	"bytes"
	"sync"
	"testing"
)

// logBuffer keeps what one node wrote, the last of it.
type logBuffer struct {
	name string

	mu       sync.Mutex
	text     []byte
	problems []string
}

// maxLogSize bounds the log kept of one node, in bytes.
const maxLogSize = 256 << 10

// fatalPatterns are what no log may hold.
var fatalPatterns = [...]string{"panic: ", "DATA RACE", "fatal error: ", "goroutine 1 [", "[recovered]", "panic recovered", "panic serving"}

// newLogBuffer shows the log at the end of a test that failed, and makes a test
// fail whose nodes panicked.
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

// Write takes whole lines.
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

// Contains tells whether the log kept holds a text.
func (b *logBuffer) Contains(s string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Contains(b.text, []byte(s))
}
