package nodectl

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	requestTimeout = 10 * time.Second
	maxRequest     = 1 << 20 // bytes

	// waiterEnv passes the descriptor of a Waiter's connection to the new program, or "none".
	waiterEnv = "DOCKCHAIN_RESTART_FD"
)

// Serve responds to requests on the unix socket ln, one at a time. It returns nil when ctx is done, or the waiting
// client when handle accepts a Restart. It closes ln.
func Serve(ctx context.Context, ln net.Listener, handle func(Request) Response) *Waiter {
	ctx, cancel := context.WithCancel(ctx)
	closed := make(chan error, 1)
	context.AfterFunc(ctx, func() { closed <- ln.Close() })
	defer func() { cancel(); <-closed }()
	for ctx.Err() == nil {
		if conn, err := ln.Accept(); err != nil {
			retry.Sleep(ctx, time.Second) // the process may be out of descriptors
		} else if w := serveConn(conn.(*net.UnixConn), handle); w != nil {
			return w
		}
	}
	return nil
}

func serveConn(conn *net.UnixConn, handle func(Request) Response) *Waiter {
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(requestTimeout))
	var req Request
	if json.NewDecoder(io.LimitReader(conn, maxRequest)).Decode(&req) != nil {
		return nil
	}
	res := handle(req)
	if req.Op == Restart && res.Failure == nil {
		f, err := conn.File()
		if err == nil {
			return &Waiter{f}
		}
		res.Failure = &Failure{Message: err.Error(), Code: 1}
	}
	_ = conn.SetWriteDeadline(time.Now().Add(requestTimeout))
	_ = json.NewEncoder(conn).Encode(res) // the client may have left
	return nil
}

// A Waiter is a client that waits for the result of a restart.
type Waiter struct{ conn *os.File }

// Exec replaces this process with program, which finds w with [Inherited]. It returns only if that fails. w is
// nil if no client asked for the restart.
func (w *Waiter) Exec(program string, args, env []string) error {
	if w == nil {
		return fmt.Errorf("executing %s: %w", program, syscall.Exec(program, args, append(slices.Clip(env), waiterEnv+"=none")))
	}
	fd, err := syscall.Dup(int(w.conn.Fd())) // the copy is not closed on exec
	if err == nil {
		err = syscall.Exec(program, args, append(slices.Clip(env), waiterEnv+"="+strconv.Itoa(fd)))
		_ = syscall.Close(fd)
	}
	return fmt.Errorf("executing %s: %w", program, err)
}

// Inherited reports whether a restart has started this program, and returns the client that asked for it, or nil. It
// hides the client from subprocesses.
func Inherited() (w *Waiter, isRestart bool) {
	value, isRestart := os.LookupEnv(waiterEnv)
	_ = os.Unsetenv(waiterEnv)
	fd, err := strconv.Atoi(value)
	if err != nil {
		return nil, isRestart
	}
	syscall.CloseOnExec(fd)
	return &Waiter{os.NewFile(uintptr(fd), "restart request")}, true
}

// Respond reports the result of the restart; a nil f means success. It does nothing if w is nil or has its response.
func (w *Waiter) Respond(f *Failure) {
	if w != nil {
		_ = json.NewEncoder(w.conn).Encode(Response{Failure: f}) // the client may have left
		_ = w.conn.Close()
	}
}
