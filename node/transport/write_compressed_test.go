package transport

import (
	"bytes"
	"io"
	"testing"
)

func TestCompressFor(t *testing.T) {
	t.Parallel()
	hello := func(w io.Writer) error {
		_, err := io.WriteString(w, "hello")
		return err
	}
	for file, format := range map[string]compression{
		"a.tar": uncompressed, "a.gz/b": uncompressed, "a.tar.gz": gzipped, "A.TGZ": gzipped, "a.tar.zst": zstandard,
	} {
		var out bytes.Buffer
		write, err := CompressFor(file, hello)
		if err == nil {
			err = write(&out)
		}
		if err != nil {
			t.Fatal(file, err)
		}
		plain, err := newDecoder(&out, format)
		if err != nil {
			t.Fatal(file, err)
		}
		if got, err := io.ReadAll(plain); err != nil || string(got) != "hello" {
			t.Errorf("%s read as %s: %q, %v", file, format, got, err)
		}
	}
}
