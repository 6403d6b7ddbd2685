// Package parallel lets more tests run at once than there are processors, in packages whose tests mostly wait:
//
//	func TestMain(m *testing.M) {
//		parallel.Tests(8)
//		m.Run()
//	}
package parallel

import (
	"flag"
	"runtime"
	"strconv"
)

// Tests lets at least n tests run at once, unless go test is given -parallel. It is for TestMain.
func Tests(n int) {
	if err := flag.Set("test.parallel", strconv.Itoa(max(n, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
}
