package delta

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
)

// storedImages parses words of the form TAG or TAG=MiB. The default size is 10 MiB.
func storedImages(words string) (images []taggedImage) {
	for word := range strings.FieldsSeq(words) {
		tag, size := "", int64(10)
		_, _ = fmt.Sscan(strings.Replace(word, "=", " ", 1), &tag, &size)
		m := image.TorrentMap{Blobs: []image.TorrentBlob{{Size: size << 20}}}
		images = append(images, newTaggedImage(&seed.LocalImage{Map: m}, []string{tag}))
	}
	return images
}

func TestRankImages(t *testing.T) {
	for _, c := range []struct{ tag, newestFirst, want string }{
		{"4", "4-rc1 latest v3.1 2", "4-rc1 latest v3.1 2"},
		{"fix-login", "new-page main 1.0", "new-page main 1.0"},
		{"2-alpine", "2-slim 2 1-alpine=20 0-alpine=20", "1-alpine 2-slim 0-alpine 2"},
		{"2", "2-slim 1-slim 1", "1 2-slim 1-slim"},
		{"arm64_f00ba12", "amd64_f00ba12 arm64_abc1234", "arm64_abc1234 amd64_f00ba12"},
		{"2-py3.11", "2-py3.12 1-py3.11", "1-py3.11 2-py3.12"},
		{"2-alpine3.20", "2-slim 1-alpine3.19", "1-alpine3.19 2-slim"},
		{"2-17", "2-21=12 1-21=12 1-17", "1-17 2-21 1-21"},
		{"2", "signature=0", ""},
	} {
		var got []string
		for _, img := range rankImages(storedImages(c.newestFirst), c.tag, 10<<20) {
			got = append(got, img.tags...)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.tag, got, c.want)
		}
	}
}

func BenchmarkRankImages(b *testing.B) {
	images := storedImages(strings.Repeat("1.2-alpine 1.2-slim=20 1.2=30 1.2-arm64 1.2-debug ", 1000))
	for b.Loop() {
		rankImages(images, "1.3-alpine", 10<<20)
	}
}
