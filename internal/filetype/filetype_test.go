package filetype

import (
	"errors"
	"io"
	"strings"
	"testing"
)

var samples = map[string]Mistake{
	"version https://git-lfs.github.com/spec/v1\noid sha256:0a\nsize 12\n": LFSPointer,

	"\n\n<!DOCTYPE html>\n<title>404</title>": WebPage,
	"<!-- proxy -->\n<HTML lang=en>":          WebPage,
	"<?xml version='1.0'?>\n<!DOCTYPE html>":  WebPage,
	"<?xml version='1.0'?>\n<Error><Code>":    ServerError,
	"{\n  \"message\": \"Not Found\"\n}":      ServerError,
	"404: Not Found":                          ServerError,
	"<!-- badges -->\n# App":                  "",
	"<h1>App</h1>":                            "",
	"<?xml version='1.0'?><bom>":              "",
	"<!-- unclosed":                           "",
	"":                                        "",
}

func TestDetectIgnoresEncoding(t *testing.T) {
	t.Parallel()
	for text, want := range samples {
		wide := strings.Join(strings.Split(text, ""), "\x00")
		for _, saved := range []string{
			text, "\ufeff" + text, strings.ReplaceAll(text, "\n", "\r\n"), "\xff\xfe" + wide + "\x00", "\xfe\xff\x00" + wide,
		} {
			if got := Detect([]byte(saved)); got != want {
				t.Errorf("Detect(%q) = %q, want %q", saved, got, want)
			}
		}
	}
}

func TestDetectBinary(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]Mistake{"PK\x03\x04\x00": Zip, "notfound.html\x00\x00": ""} {
		if got := Detect([]byte(content)); got != want {
			t.Errorf("Detect(%q) = %q, want %q", content, got, want)
		}
	}
}

// Explain never rejects a file that was parsed, and never hides the cause, which decides the exit code.
func FuzzExplain(f *testing.F) {
	for text := range samples {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		if err := Explain(content, nil); err != nil {
			t.Errorf("a success became %v", err)
		}
		err := Explain(content, io.ErrUnexpectedEOF)
		if m, _ := errors.AsType[Mistake](err); m != Detect(content) || !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("got %v, want the cause and %q", err, Detect(content))
		}
	})
}
