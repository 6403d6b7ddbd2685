//go:build e2e

package blobs

import (
	"fmt"
	"path/filepath"
	"testing"
)

// TestCrash kills a process before and after each change it makes to the disk,
// and in the middle of each write.
func TestCrash(t *testing.T) {
	t.Parallel()
	data := faultData()
	for _, op := range operations {
		if testing.Short() && op.variant {
			continue
		}
		for _, apply := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s applied=%t", op.name, apply), func(t *testing.T) {
				t.Parallel()
				crashes := 0
				for ; ; crashes++ {
					dir := filepath.Join(t.TempDir(), "data")
					if err := op.setup(dir, data); err != nil {
						t.Fatal(err)
					}
					err := child(t, fmt.Sprintf("%s,%d,%t,%s", op.name, crashes, apply, dir)).Run()
					if err == nil {
						break
					}
					if !killed(err) {
						t.Fatalf("child ended by itself: %v", err)
					}
					checkOutcome(t, op, dir, data, err)
				}
				if crashes < 2 {
					t.Errorf("only %d crashes", crashes)
				}
			})
		}
	}
}
