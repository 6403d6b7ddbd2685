package doctor

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestStorageLimits(t *testing.T) {
	for s, want := range map[*api.StorageStatus]int{
		{Used: 3}:                  0,
		{Used: 2e9, Quota: 2e9}:    0,
		{Used: 3e9, Quota: 2e9}:    1,
		{Quota: 50}:                1,
		{Free: 5e9, KeepFree: 6e9}: 1,
		{Free: 7e9, KeepFree: 6e9}: 0,
	} {
		if got := storageLimitLines(s); len(got) != want {
			t.Errorf("%+v: got %v, want %d warnings", s, got, want)
		}
	}
}
