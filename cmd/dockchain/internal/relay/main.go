// Command relay replaces dockchain in testscript tests to save startup time: dockchain takes 50 ms to start, and the
// scripts call it a thousand times. relay forwards its arguments, working directory, environment and standard streams
// to one server process per script, which runs the commands in turn.
//
// relay executes the real binary instead for long-running commands, and when it is called through another program,
// which may have changed the user, the terminal or the mounts.
package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

func main() {
	code, err := relay(os.Args, os.Getenv("RELAY_SOCKET"))
	if err != nil {
		fmt.Fprintln(os.Stderr, "relay:", err)
		code = 125
	}
	os.Exit(code)
}

func isLongRunning(word string) bool {
	return slices.Contains([]string{"run", "quickstart", "web", "--follow", "--watch"}, word)
}

// relay runs a command through the server at socket. It sends the argument count, working directory, arguments and
// environment, separated by NUL bytes. The response is one byte, the exit code.
func relay(args []string, socket string) (code int, err error) {
	if os.Getenv("RELAY_PARENT") != strconv.Itoa(os.Getppid()) || slices.ContainsFunc(args, isLongRunning) {
		self, err := os.Executable()
		if err != nil {
			return 0, err
		}
		return 0, syscall.Exec(filepath.Join(filepath.Dir(self), "real", "dockchain"), args, os.Environ())
	}
	dir, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return 0, err
	}
	if err := syscall.Connect(fd, &syscall.SockaddrUnix{Name: socket}); err != nil {
		return 0, err
	}
	if err := syscall.Sendmsg(fd, []byte{0}, syscall.UnixRights(0, 1, 2), nil, 0); err != nil {
		return 0, err
	}
	conn := os.NewFile(uintptr(fd), socket)
	words := slices.Concat([]string{strconv.Itoa(len(args)), dir}, args, os.Environ())
	if _, err := io.WriteString(conn, strings.Join(words, "\x00")); err != nil {
		return 0, err
	}
	if err := syscall.Shutdown(fd, syscall.SHUT_WR); err != nil {
		return 0, err
	}
	var answer [1]byte
	_, err = io.ReadFull(conn, answer[:])
	return int(answer[0]), err
}
