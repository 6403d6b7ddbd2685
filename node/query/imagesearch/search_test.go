package imagesearch

import (
	"math"
	"testing"
)

func TestHasWord(t *testing.T) {
	t.Parallel()
	for word, want := range map[string]bool{
		"registry": true, "org/orders": true, "ord": true, "api": true, "1.2": true, "ders": false, "apis": false,
	} {
		if got := hasWord("registry.example/org/orders-api:1.2", word); got != want {
			t.Errorf("%q: got %t, want %t", word, got, want)
		}
	}
}

func TestPlatformFilter(t *testing.T) {
	t.Parallel()
	platforms := []string{"linux/amd64", "linux/arm/v6"}
	for filter, want := range map[string]bool{
		"": true, "linux/amd64": true, "linux/arm": true, "linux/arm/v6": true, "linux/arm/v7": false, "linux/arm64": false,
	} {
		if got := matchesPlatform(normalizePlatform(filter), platforms); got != want {
			t.Errorf("%q: got %t, want %t", filter, got, want)
		}
	}
}

func TestWindow(t *testing.T) {
	t.Parallel()
	for offset, want := range map[int]string{-3: "", -1: "a", 0: "ab", 2: "c", 3: "", math.MaxInt: ""} {
		if got := string(window([]byte("abc"), offset, 2)); got != want {
			t.Errorf("offset %d: got %q, want %q", offset, got, want)
		}
	}
}
