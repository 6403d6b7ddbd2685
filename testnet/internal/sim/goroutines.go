package sim

import (
	"regexp"
	"runtime"
	"strings"
	"testing/synctest"
)

// A goroutine is the stack trace of a goroutine in the bubble.
type goroutine string

// otherGoroutines returns the goroutines of the bubble, except the caller and those of package synctest.
func otherGoroutines() (all []goroutine) {
	dump := make([]byte, 1<<20)
	size := runtime.Stack(dump, true)
	for ; size == len(dump); size = runtime.Stack(dump, true) {
		dump = make([]byte, 4*len(dump))
	}
	for _, trace := range strings.Split(string(dump[:size]), "\n\n")[1:] {
		g := goroutine(trace)
		if strings.Contains(g.header(), "synctest bubble") && !g.calls("internal/synctest.Run") && !g.calls("testing/synctest.testingSynctestTest") {
			all = append(all, g)
		}
	}
	return all
}

// header returns a line such as "goroutine 7 [select (durable), synctest bubble 1]:".
func (g goroutine) header() string {
	line, _, _ := strings.Cut(string(g), "\n")
	return line
}

func (g goroutine) calls(function string) bool { return strings.Contains(string(g), "\n"+function+"(") }

// letsTimePass reports whether only the bubble can wake g.
func (g goroutine) letsTimePass() bool { return strings.Contains(g.header(), "(durable)") }

var (
	waitingState = regexp.MustCompile(`\[(sync\.|IO wait|chan |select)`)
	stackFrame   = regexp.MustCompile(`(?m)^(?:created by )?(\S+).*\n\t(\S+:\d+)`)
	ownFunction  = regexp.MustCompile(`^[\w-]+\.[\w.-]+/`) // the standard library has no domain
)

func (g goroutine) isWorking() bool { return !waitingState.MatchString(g.header()) }

// line returns the innermost FILE:LINE of g outside the standard library, or else where g was started.
func (g goroutine) line() (line string) {
	for _, frame := range stackFrame.FindAllStringSubmatch(string(g), -1) {
		if line = frame[2]; ownFunction.MatchString(frame[1]) {
			break
		}
	}
	return line
}

// Goroutines waits until all other goroutines of the scenario wait, and counts them by the FILE:LINE where they do.
func Goroutines() map[string]int {
	synctest.Wait()
	count := map[string]int{}
	for _, g := range otherGoroutines() {
		count[g.line()]++
	}
	return count
}
