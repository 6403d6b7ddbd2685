package transport

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Files that are often mistaken for archives are identified in the error, on every input path.
func TestNonArchivesAreIdentified(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	whole := archiveOf(t, b.manifest("amd64", b.layer("1", gzipped)), b.s)
	for name, c := range map[string]struct{ text, want string }{
		"a web page":       {"\n<!DOCTYPE html>\n<html><head>" + strings.Repeat(" ", 600), "web page"},
		"an old web page":  {"<HTML>" + strings.Repeat(" ", 600), "web page"},
		"a pointer":        {"version https://git-lfs.github.com/spec/v1\noid sha256:0a\nsize 12\n", "git lfs pull"},
		"an error of S3":   {`<?xml version="1.0" encoding="UTF-8"?><Error><Code>NoSuchKey</Code></Error>`, "error message from the server"},
		"an error in JSON": {`{"errors":[{"code":"DENIED"}]}`, "error message from the server"},
		"nothing":          {"", "empty"},
		"cut in a header":  {string(whole[:1200]), "interrupted"},
		"cut in a file":    {string(whole[:len(whole)*2/3]), "interrupted"},
	} {
		_, streamed := ReadStream(t.Context(), strings.NewReader(c.text), "", newStore(t), nil)
		_, read := ReadArchive(t.Context(), writeTemp(t, []byte(c.text)), "", newStore(t), nil)
		for way, err := range map[string]error{"stream": streamed, "file": read} {
			if !errors.Is(err, api.ErrBadArchive) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s, %s: %v, want %q", name, way, err, c.want)
			}
		}
	}
}

// AppleDouble files in a tar from macOS are ignored.
func TestArchiveOfMac(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	root := b.manifest("amd64", b.layer("1", gzipped))
	var mac bytes.Buffer
	from, to := tar.NewReader(bytes.NewReader(archiveOf(t, root, b.s))), tar.NewWriter(&mac)
	for {
		h, err := from.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		dir, base := h.Name[:strings.LastIndexByte(h.Name, '/')+1], h.Name[strings.LastIndexByte(h.Name, '/')+1:]
		attributes := "\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X"
		if err := to.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: dir + "._" + base, Size: int64(len(attributes)), Mode: 0o644}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(to, attributes); err != nil {
			t.Fatal(err)
		}
		if err := to.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(to, from); err != nil {
			t.Fatal(err)
		}
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	for way, read := range map[string]func() (image.Descriptor, error){
		"stream": func() (image.Descriptor, error) {
			return ReadStream(t.Context(), bytes.NewReader(mac.Bytes()), "", newStore(t), nil)
		},
		"file": func() (image.Descriptor, error) {
			return ReadArchive(t.Context(), writeTemp(t, mac.Bytes()), "", newStore(t), nil)
		},
	} {
		got, err := read()
		if err != nil {
			t.Errorf("%s: %v", way, err)
			continue
		}
		assertRoot(t, got, root)
	}
	var passed bytes.Buffer
	sent, err := Relay(t.Context(), bytes.NewReader(mac.Bytes()), &passed)
	if err != nil || sent.End() != nil || bytes.Contains(passed.Bytes(), []byte("Mac OS X")) {
		t.Errorf("passing it on: %v", err)
	}
}
