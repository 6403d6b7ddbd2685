package archive

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport"
)

// signatureFile is a signature, and the file that it was in.
type signatureFile struct {
	*openpgp.Signature
	file string
}

// signatures holds an archive's signatures, and the names of signature files that could not be read.
type signatures struct {
	all        []signatureFile
	unreadable []string
}

// add parses b, the content of the signature file called name, and adds its signatures to s.
func (s *signatures) add(name string, b []byte) error {
	all, err := openpgp.ReadSignatures(b)
	if err != nil {
		s.unreadable = append(s.unreadable, name)
		return filetype.Explain(b, err)
	}
	for _, one := range all {
		s.all = append(s.all, signatureFile{one, name})
	}
	return nil
}

// compressedSuffixes are the file name extensions of compressed archives.
var compressedSuffixes = []string{".gz", ".zst", ".xz", ".bz2"}

// unpackedName returns an archive's file name without the compression suffix.
func unpackedName(name string) string {
	for _, short := range []string{".tgz", ".tzst", ".txz", ".tbz", ".tbz2"} {
		if base, ok := strings.CutSuffix(name, short); ok {
			return base + ".tar"
		}
	}
	for _, p := range compressedSuffixes {
		if base, ok := strings.CutSuffix(name, p); ok {
			return base
		}
	}
	return name
}

// isSignature reports whether name ends in .sig or .asc.
func isSignature(name string) bool {
	return slices.Contains([]string{".sig", ".asc"}, strings.ToLower(path.Ext(name)))
}

// findSidecars reads the signatures next to an archive: FILE.sig and FILE.*.sig (or .asc), also for FILE without its
// compression suffix.
func findSidecars(file string) (found signatures, err error) {
	dir, base := filepath.Split(file)
	entries, err := os.ReadDir(filepath.Join(dir, "."))
	if err != nil {
		return found, nil // a readable file may be in an unlistable directory
	}
	for _, e := range entries {
		name := e.Name()
		if e.IsDir() || !isSignature(name) || (!strings.HasPrefix(name, base+".") && !strings.HasPrefix(name, unpackedName(base)+".")) {
			continue
		}
		b, err := readFile(filepath.Join(dir, name))
		if err != nil {
			found.unreadable = append(found.unreadable, name)
			continue
		}
		_ = found.add(name, b) // add records unreadable files; they are not fatal
	}
	return found, nil
}

func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, openpgp.MaxSignatures+1))
}

// addNamed reads the signature files that the user listed.
func (s *signatures) addNamed(files []string) error {
	for _, name := range files {
		if slices.ContainsFunc(s.all, func(one signatureFile) bool { return one.file == filepath.Base(name) }) {
			continue // found already
		}
		b, err := readFile(name)
		if err == nil {
			err = s.add(filepath.Base(name), b)
		}
		if err != nil {
			return fmt.Errorf("reading the signatures of %s: %w", name, err)
		}
	}
	return nil
}

// imageMarkers matches the file names that identify a tar as an image archive, rather than a wrapper around an archive
// and its signatures. Layers are named layer.tar or by digest.
var imageMarkers = lazyregexp.New(`^(manifest\.json|index\.json|oci-layout|repositories|VERSION|json|layer\.tar|(sha256:)?[0-9a-f]{64}(\.json|\.tar(\.gz)?)?)$`)

// maxProbedFiles is how many entries of a tar are read to decide whether it is an image archive or wraps one.
const maxProbedFiles = 1000

// isBundle reports whether a tar wraps an archive and its signatures, rather than being an image archive itself.
func isBundle(tr *tar.Reader) bool {
	for range maxProbedFiles {
		h, err := tr.Next()
		if err != nil {
			return false // loading will report the error
		}
		base := path.Base(h.Name)
		switch {
		case isAppleDouble(base):
		case imageMarkers().MatchString(base):
			return false
		case h.Typeflag == tar.TypeReg && (isSignature(base) || isArchive(base)):
			return true
		}
	}
	return false
}

// isAppleDouble reports whether base is a macOS "._" metadata file.
func isAppleDouble(base string) bool { return strings.HasPrefix(base, "._") }

func isArchive(name string) bool { return strings.HasSuffix(unpackedName(name), ".tar") }

// bundle is a tar with an archive and its signatures in it.
type bundle struct {
	signatures
	archive string // name of the archive's tar entry
}

// openBundle reads a bundle's signatures and finds its archive. ok is false if f is a plain image archive.
func openBundle(ctx context.Context, f *os.File) (p bundle, ok bool, err error) {
	tr, end, err := entries(f)
	if err != nil {
		return p, false, err
	}
	ok = isBundle(tr)
	end()
	if !ok {
		return p, false, nil
	}
	if tr, end, err = entries(f); err != nil {
		return p, false, err
	}
	defer end()
	for {
		if ctx.Err() != nil {
			return p, true, context.Cause(ctx)
		}
		h, err := tr.Next()
		switch {
		case errors.Is(err, io.EOF) && p.archive == "":
			return p, true, fmt.Errorf("%w, only signatures", ErrNotOne)
		case errors.Is(err, io.EOF):
			return p, true, nil
		case err != nil:
			return p, true, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
		case h.Typeflag != tar.TypeReg, isAppleDouble(path.Base(h.Name)):
			continue
		}
		switch name := path.Base(h.Name); {
		case isSignature(name):
			b, err := io.ReadAll(io.LimitReader(tr, openpgp.MaxSignatures+1))
			if err != nil {
				return p, true, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
			}
			_ = p.add(name, b) // add records unreadable files; they are not fatal
		case isArchive(name) && p.archive != "":
			return p, true, fmt.Errorf("%w, but %s and %s: unpack it, and load one of them", ErrNotOne, path.Base(p.archive), name)
		case isArchive(name):
			p.archive = h.Name
		}
	}
}

// open returns a reader for the bundle's archive, and a function that closes it.
func (p bundle) open(f *os.File) (io.Reader, func(), error) {
	tr, end, err := entries(f)
	if err != nil {
		return nil, nil, err
	}
	for {
		h, err := tr.Next()
		if err != nil {
			end()
			return nil, nil, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
		}
		if h.Name == p.archive && h.Typeflag == tar.TypeReg {
			return tr, end, nil
		}
	}
}

// entries returns a tar reader from the start of f, and a function that closes it. For an uncompressed file, the
// reader seeks past entries instead of reading them.
func entries(f *os.File) (*tar.Reader, func(), error) {
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, nil, err
	}
	plain, compressed, err := transport.Unpacked(f)
	if err != nil {
		return nil, nil, err
	}
	if compressed {
		return tar.NewReader(plain), func() { _ = plain.Close() }, nil // it was only read
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, nil, err
	}
	return tar.NewReader(f), func() {}, nil
}
