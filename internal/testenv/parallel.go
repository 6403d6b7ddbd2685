package testenv

import (
	"flag"
	"runtime"
	"strconv"
)

// Parallel lets at least n tests run at once, unless go test is given -parallel. Call it from TestMain, in packages
// whose tests mostly wait.
func Parallel(n int) {
	if err := flag.Set("test.parallel", strconv.Itoa(max(n, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
}
