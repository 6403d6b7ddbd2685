package registryplan

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func TestPublishWaitsForItsUpload(t *testing.T) {
	for _, isPushed := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s, layer := NewStages(), digest.FromString("layer")
			m := image.TorrentMap{Image: image.TorrentImage{Digest: layer}, Blobs: []image.TorrentBlob{{Digest: layer, Size: 5}}}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			result := make(chan error, 1)
			go func() { result <- s.Await(ctx, "mine", []image.TorrentMap{m}, [][]byte{[]byte("README")}) }()
			go func() { _, _ = s.Next(ctx, api.StagedRequest{Stage: "another", Pushed: true}) }()

			staged, err := s.Next(ctx, api.StagedRequest{Stage: "mine"})
			synctest.Wait()
			if err != nil || len(staged.Images) != 2 || len(result) > 0 || !s.has(layer) {
				t.Fatalf("Next() = %d images, %v; want 2, and a publish that waits and offers its layer", len(staged.Images), err)
			}
			want := context.Canceled
			if isPushed {
				want = nil
				go func() { _, _ = s.Next(ctx, api.StagedRequest{Stage: "mine", Pushed: true}) }()
				synctest.Wait()
			}
			cancel()
			synctest.Wait()
			if err := <-result; !errors.Is(err, want) || len(s.byName) > 0 {
				t.Errorf("Await() = %v with %d stages left, want %v and none", err, len(s.byName), want)
			}
		})
	}
}
