package typed

import (
	"fmt"
	"testing"
)

func TestDecimalSizesAreExact(t *testing.T) {
	for n := range int64(10_000) {
		text := fmt.Sprintf("%d.%02dGB", n/100, n%100)
		if got, err := Size(text); got != n*1e7 || err != nil {
			t.Fatalf("Size(%q) = %d, %v", text, got, err)
		}
	}
}
