package main_test

import (
	"fmt"
	"os"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// program and earlier build today's program and that of a release once, for the tests that need it.
var program, earlier func() (string, error)

func TestMain(m *testing.M) {
	testenv.Parallel(10)
	testenv.TempInMemory()
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	dir, err := os.MkdirTemp("", "dockchain-testnet-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	program = sync.OnceValues(func() (string, error) { return testnet.Build(dir) })
	earlier = sync.OnceValues(func() (string, error) { return buildReleased(dir) })
	return m.Run()
}

// builtProgram is the path of the built program.
func builtProgram(t *testing.T) string {
	t.Helper()
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	return path
}
