//go:build e2e

package gzipchunks

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestRestoresOtherPrograms(t *testing.T) {
	const zlib = "import gzip, sys; sys.stdout.buffer.write(gzip.compress(sys.stdin.buffer.read(), %d))"
	files := randomFiles(rand.New(rand.NewPCG(9, 10)), 60)
	for _, level := range testenv.Sample(t, []int{1, 2, 3, 4, 5, 6, 7, 8, 9}, 2) {
		for _, args := range [][]string{{"gzip", fmt.Sprint(-level)}, {"python3", "-c", fmt.Sprintf(zlib, level)}} {
			t.Run(fmt.Sprint(args[0], -level), func(t *testing.T) {
				run := func(files [][]byte) []byte {
					cmd := exec.Command(args[0], args[1:]...)
					cmd.Stdin = bytes.NewReader(slices.Concat(files...))
					out, err := cmd.Output()
					if err != nil {
						t.Fatal(err)
					}
					return out
				}
				if missing := restore(t, run(slices.Concat(files[:120], files[121:])), run(files), 0); missing > 0.5 {
					t.Errorf("%.2f are missing", missing)
				}
			})
		}
	}
}
