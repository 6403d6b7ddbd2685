package released_test

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.Parallel(8)
	testenv.TempInMemory()
	testenv.UseHugePages()
	m.Run()
}
