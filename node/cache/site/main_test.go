package site

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.Parallel(4)
	testenv.TempInMemory()
	testenv.UseHugePages()
	m.Run()
}
