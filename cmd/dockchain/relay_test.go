package main

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/testenv"
)

// relayServer is the name under which the tests' binary runs what internal/relay sends.
const relayServer = "dockchain-relayed"

// buildRelay gives a folder that has the relay as dockchain, and the program as real/dockchain.
func buildRelay(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	args := append([]string{"build", "-buildvcs=false", "-o", filepath.Join(dir, "dockchain")}, testenv.BuildFlags()...)
	if out, err := exec.Command("go", append(args, "./internal/relay")...).CombinedOutput(); err != nil {
		t.Fatalf("building the relay: %v\n%s", err, out)
	}
	program, err := exec.LookPath("dockchain")
	if err == nil {
		err = os.Symlink(filepath.Dir(program), filepath.Join(dir, "real"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// relayCommands starts the process that runs the commands of a script.
func relayCommands(e *testscript.Env, relay string) error {
	dir, err := os.MkdirTemp("", "dc") // short, as the path of a socket must be
	if err != nil {
		return err
	}
	e.Defer(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "relay")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: socket})
	if err != nil {
		return err
	}
	l.SetUnlinkOnClose(false)
	defer l.Close()
	f, err := l.File()
	if err != nil {
		return err
	}
	defer f.Close()
	server := exec.Command(relayServer)
	server.Env, server.ExtraFiles, server.Stderr = e.Vars, []*os.File{f}, os.Stderr
	if err := server.Start(); err != nil {
		return err
	}
	e.Defer(func() {
		_ = server.Process.Kill()
		_ = server.Wait() // that it was killed
	})
	e.Setenv("PATH", relay+string(os.PathListSeparator)+e.Getenv("PATH"))
	e.Setenv("RELAY_SOCKET", socket)
	e.Setenv("RELAY_PARENT", strconv.Itoa(os.Getpid()))
	return nil
}

func serveRelay() {
	unix.CloseOnExec(3)
	l, err := net.FileListener(os.NewFile(3, "relay"))
	for err == nil {
		var conn net.Conn
		if conn, err = l.Accept(); err == nil {
			err = errors.Join(runRelayed(conn.(*net.UnixConn)), conn.Close())
		}
	}
	log.Fatal(err)
}

// runRelayed runs one command in the place of the relay that sent it.
func runRelayed(conn *net.UnixConn) error {
	files, err := receiveFiles(conn)
	if err != nil {
		return err
	}
	request, err := io.ReadAll(conn)
	if err != nil {
		return err
	}
	words := strings.Split(string(request), "\x00")
	n, err := strconv.Atoi(words[0])
	err = errors.Join(err, os.Chdir(words[1]))
	os.Args = words[2 : 2+n]
	os.Clearenv()
	for _, v := range words[2+n:] {
		name, value, _ := strings.Cut(v, "=")
		err = errors.Join(err, os.Setenv(name, value))
	}
	if err := errors.Join(err, swapStandardFiles(files)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	code := execute(ctx, os.Args[1:], newUI(os.Stdout, os.Stderr), os.LookupEnv)
	cancel()
	err = swapStandardFiles(files)
	for _, fd := range files { // the script reads until they are closed
		err = errors.Join(err, unix.Close(fd))
	}
	if err == nil {
		_, err = conn.Write([]byte{byte(code)})
	}
	return err
}

func receiveFiles(conn *net.UnixConn) ([]int, error) {
	rights := make([]byte, unix.CmsgSpace(3*4))
	_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), rights)
	if err != nil {
		return nil, err
	}
	messages, err := unix.ParseSocketControlMessage(rights[:n])
	if err != nil || len(messages) != 1 {
		return nil, errors.Join(err, errors.New("the relay sent no files"))
	}
	return unix.ParseUnixRights(&messages[0])
}

// swapStandardFiles makes files the standard ones of this process, and leaves those that were in their place.
func swapStandardFiles(files []int) error {
	for standard, fd := range files {
		old, err := unix.FcntlInt(uintptr(standard), unix.F_DUPFD_CLOEXEC, 0)
		if err != nil {
			return err
		}
		files[standard] = old
		if err := errors.Join(unix.Dup2(fd, standard), unix.Close(fd)); err != nil {
			return err
		}
	}
	return nil
}
