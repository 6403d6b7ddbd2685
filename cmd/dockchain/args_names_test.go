package main

import "testing"

func TestShortNames(t *testing.T) {
	t.Parallel()
	const whole = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
	for _, c := range []struct {
		name                string
		author, image, bare bool // whether it may be a short one of these
	}{
		{"hello:1", false, false, true},
		{"hello", false, false, true},
		{"bafkreihd…vyku/hello:1", true, true, true},
		{"BAFKREIHD...vyku/hello", true, true, true},
		{"bafkreihdwdce/hello:1", true, true, true},
		{"bafkreihd…vyku", true, false, true},
		{whole + "/hello:1", false, false, false},
		{whole, false, false, true},
		{"alice/hello:1", false, false, false},
		{"me/hello", false, false, false},
		{"quay.io/org/app:1.0", false, false, false},
		{"magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567", false, false, false},
		{"hello.torrent", false, false, false},
		{"docker-daemon:hello:1", false, false, false},
		{"oci:hello", false, false, false},
		{"blobs:sha256:0123", false, false, false},
	} {
		if either := c.author || c.bare && c.name == "hello:1"; shortEither.mayBeShort(c.name) != either {
			t.Errorf("%s as an image or an author: %t, want %t", c.name, !either, either)
		}
		for kind, want := range map[nameKind]bool{plainName: false, shortAuthor: c.author, shortImage: c.image, bareImage: c.bare, bareFetched: c.bare} {
			if got := kind.mayBeShort(c.name); got != want {
				t.Errorf("%s as %d: %t, want %t", c.name, kind, got, want)
			}
		}
	}
}

// Abbreviated ids are valid input.
func TestAcceptShortNames(t *testing.T) {
	t.Parallel()
	const id = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
	if got := abbreviateID(id); got != "bafkreih…vyku" || !shortAuthor.mayBeShort(got) {
		t.Errorf("%s is cut to %s", id, got)
	}
}
