package doctor

import "testing"

func TestMain(m *testing.M) {
	inContainer = func() bool { return false }
	m.Run()
}
