package lazypull

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.TempInMemory()
	testenv.UseHugePages()
	m.Run()
}
