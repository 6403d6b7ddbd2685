package main

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// writeArchive writes a .tar.gz with one top-level directory, named after file. It contains the binary at the path
// program, docs, and the LICENSE and README.md from the directory root. Every entry has the modification time at.
func writeArchive(file, root, program string, docs []docFile, at time.Time) error {
	var files []archiveFile
	for _, f := range []struct {
		name, from string
		mode       int64
	}{
		{"dockchain", program, 0o755},
		{"LICENSE", filepath.Join(root, "LICENSE"), 0o644},
		{"README.md", filepath.Join(root, "README.md"), 0o644},
	} {
		content, err := os.ReadFile(f.from)
		if err != nil {
			return err
		}
		files = append(files, archiveFile{f.name, f.mode, content})
	}
	for _, doc := range docs {
		files = append(files, archiveFile{doc.name, 0o644, doc.content})
	}
	return writeTarball(file, strings.TrimSuffix(filepath.Base(file), ".tar.gz"), files, at)
}

type archiveFile struct {
	name    string
	mode    int64
	content []byte
}

// writeTarball writes a gzipped tar file that has files in the directory dir, with the modification time at.
func writeTarball(file, dir string, files []archiveFile, at time.Time) error {
	return create(file, func(w io.Writer) error {
		compressed, err := gzip.NewWriterLevel(w, gzip.BestCompression) // no name or time in the header: reproducible
		if err != nil {
			return err
		}
		archive := tar.NewWriter(compressed)
		for _, f := range files {
			h := &tar.Header{
				Name: dir + "/" + f.name, Mode: f.mode, Size: int64(len(f.content)), ModTime: at, Format: tar.FormatPAX,
			}
			if err := archive.WriteHeader(h); err != nil {
				return err
			}
			if _, err := archive.Write(f.content); err != nil {
				return err
			}
		}
		if err := archive.Close(); err != nil {
			return err
		}
		return compressed.Close()
	})
}

// writeSums writes SHA256SUMS for files in dir, as sha256sum -c reads it.
func writeSums(dir string, files []string) error {
	return create(filepath.Join(dir, "SHA256SUMS"), func(w io.Writer) error {
		for _, name := range files {
			f, err := os.Open(filepath.Join(dir, name))
			if err != nil {
				return err
			}
			sum := sha256.New()
			_, err = io.Copy(sum, f)
			f.Close()
			if err != nil {
				return err
			}
			if _, err := fmt.Fprintf(w, "%x  %s\n", sum.Sum(nil), name); err != nil {
				return err
			}
		}
		return nil
	})
}

// create creates file and fills it by calling write. It removes the file on error.
func create(file string, write func(io.Writer) error) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	err = write(f)
	if closed := f.Close(); err == nil {
		err = closed
	}
	if err != nil {
		os.Remove(file)
	}
	return err
}
