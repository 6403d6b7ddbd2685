package watch

import (
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/reputation/runs"
)

// exitInfo describes how a container exited.
type exitInfo struct {
	exit *int // exit code; nil if unknown
	// stopped is true if the container got a stop signal before it exited. unclear is true if the watcher cannot tell
	// whether it got one.
	stopped, unclear bool
	oom              bool // the kernel killed a process of the container for lack of memory
	signalled        bool // Docker sent the container a signal other than a stop signal
	interactive      bool // the container had a TTY and an open stdin
}

// class returns the kind of a container's exit, such as clean, crashed or out of memory. A deliberate stop is neither
// success nor failure, whatever the exit code.
func (e exitInfo) class() runs.Class {
	switch {
	case e.stopped:
		return runs.Stopped
	case e.exit == nil:
		return runs.Unknown
	}
	switch code := *e.exit; {
	case code == 0 && e.oom:
		return runs.ChildOOM
	case code == 0:
		return runs.Clean
	case e.unclear:
		return runs.Unknown
	case code == 137 && e.oom:
		return runs.OutOfMemory
	case code == 137:
		return runs.Abnormal
	case code == 132, code == 134, code == 136, code == 139:
		return runs.Crash
	case e.signalled && code > 128: // killed by the signal that was sent
		return runs.Stopped
	case e.interactive: // a shell exits with its last command's code
		return runs.Stopped
	}
	return runs.Failed
}

// signals maps the signal names used in STOPSIGNAL to their Linux numbers.
var signals = map[string]int{
	"HUP": 1, "INT": 2, "QUIT": 3, "ILL": 4, "TRAP": 5, "ABRT": 6, "IOT": 6, "BUS": 7, "FPE": 8, "KILL": 9, "USR1": 10,
	"SEGV": 11, "USR2": 12, "PIPE": 13, "ALRM": 14, "TERM": 15, "STKFLT": 16, "CHLD": 17, "CONT": 18, "STOP": 19,
	"TSTP": 20, "TTIN": 21, "TTOU": 22, "URG": 23, "XCPU": 24, "XFSZ": 25, "VTALRM": 26, "PROF": 27, "WINCH": 28,
	"IO": 29, "POLL": 29, "PWR": 30, "SYS": 31, "RTMIN": 34, "RTMAX": 64,
}

// signalNumber parses a signal such as 15, SIGTERM or RTMIN+3. It returns 0 for invalid input.
func signalNumber(text string) int {
	if n, err := strconv.ParseUint(text, 10, 7); err == nil {
		return int(n)
	}
	name := strings.TrimPrefix(strings.ToUpper(text), "SIG")
	if i := strings.IndexAny(name, "+-"); i > 0 {
		more, err := strconv.ParseInt(name[i:], 10, 7)
		if base := signals[name[:i]]; err == nil && base >= signals["RTMIN"] {
			return base + int(more)
		}
		return 0
	}
	return signals[name]
}

// isStopSignal reports whether a signal is meant to end a container whose own stop signal is stop. Ctrl-C in
// docker run comes as SIGINT.
func isStopSignal(signal, stop int) bool {
	switch signal {
	case signals["TERM"], signals["KILL"], signals["INT"], signals["QUIT"]:
		return true
	}
	return signal != 0 && signal == stop
}
