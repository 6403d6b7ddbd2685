package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestPreheatBatches(t *testing.T) {
	t.Parallel()
	images := append([]namedImage{{platform: "arm64"}, {network: "team"}}, make([]namedImage, maxPreheatBatch+1)...)
	var got []string
	for _, b := range preheatBatches(api.PreheatRequest{}, images) {
		got = append(got, fmt.Sprint(len(b.Images), b.Platform, b.network))
	}
	if want := []string{"1arm64", "1team", "100", "1"}; !slices.Equal(got, want) {
		t.Errorf("batches are %q, want %q", got, want)
	}
}

func TestPreheatErrorNamesMembers(t *testing.T) {
	t.Parallel()
	silent := api.Preheated{State: api.FetchFailed}
	silent.Name = "web-2"
	err := preheatError([]api.Preheated{{State: api.FetchDone}, silent, silent})
	if exitCode(err) != 3 || !strings.HasSuffix(err.Error(), "2 of 3 fetches failed, on web-2") {
		t.Errorf("error = %v", err)
	}
}
