package testenv

import (
	"os"
	"os/exec"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/filesys"
)

const (
	sharedMemory  = "/dev/shm"
	minFreeMemory = 4 << 30 // free bytes that /dev/shm needs to hold temporary files
)

// TempInMemory puts temporary files into /dev/shm, if that is large enough and allows running programs. Call it from
// TestMain, in packages whose tests would mostly wait for the disk.
//
// It does nothing if TMPDIR is set, or with the tag e2e: those tests mount file systems, and should see a real disk.
func TempInMemory() {
	if E2E || os.Getenv("TMPDIR") != "" {
		return
	}
	if space, err := filesys.SpaceOf(sharedMemory); err != nil || space.Free < minFreeMemory || !allowsExec(sharedMemory) {
		return
	}
	if err := os.Setenv("TMPDIR", sharedMemory); err != nil {
		panic(err)
	}
}

// allowsExec reports whether dir is writable, and not on a file system that is mounted with noexec.
func allowsExec(dir string) bool {
	dir, err := os.MkdirTemp(dir, "dockchain-")
	if err != nil {
		return false
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "program")
	if os.WriteFile(program, nil, 0o700) != nil {
		return false
	}
	_, err = exec.LookPath(program)
	return err == nil
}
