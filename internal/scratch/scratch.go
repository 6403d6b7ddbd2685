// Package scratch keeps the files of tests in memory, in packages whose tests would mostly wait for the disk:
//
//	func TestMain(m *testing.M) {
//		scratch.InMemory()
//		m.Run()
//	}
package scratch

import (
	"os"
	"os/exec"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/diskspace"
)

const (
	memory = "/dev/shm"
	enough = 4 << 30 // bytes
)

// InMemory makes /dev/shm the place of temporary files, if it is large and programs can be run from it. Files stay
// on the disk where TMPDIR says so, and with DOCKCHAIN_REQUIRE_CLIENTS=1: those tests mount, cut the power and kill.
func InMemory() {
	if os.Getenv("TMPDIR") != "" || os.Getenv("DOCKCHAIN_REQUIRE_CLIENTS") == "1" {
		return
	}
	if space, err := diskspace.Of(memory); err != nil || space.Free < enough || !runsPrograms(memory) {
		return
	}
	if err := os.Setenv("TMPDIR", memory); err != nil {
		panic(err)
	}
}

// runsPrograms is false for a file system that is mounted with noexec.
func runsPrograms(dir string) bool {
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
