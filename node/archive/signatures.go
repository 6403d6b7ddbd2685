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

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/transport"
)

// signatureFile is a signature, and the file that it was in.
type signatureFile struct {
	*openpgp.Signature
	file string
}

// signatures are those that were found, and the files that have none although they are
// called so.
type signatures struct {
	all        []signatureFile
	unreadable []string
}

// add reads a file of signatures.
func (s *signatures) add(name string, b []byte) error {
	all, err := openpgp.ReadSignatures(b)
	if err != nil {
		s.unreadable = append(s.unreadable, name)
		return err
	}
	for _, one := range all {
		s.all = append(s.all, signatureFile{one, name})
	}
	return nil
}

// compressedSuffixes are what compressed files are called.
var compressedSuffixes = []string{".gz", ".zst", ".xz", ".bz2"}

// unpackedName is what an archive is called before it is compressed.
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

// isSignature tells by its name what a file is.
func isSignature(name string) bool {
	return slices.Contains([]string{".sig", ".asc"}, strings.ToLower(path.Ext(name)))
}

// findSidecars finds the signatures that lie beside an archive: FILE.sig and FILE.*.sig, also by
// the name that FILE had before it was compressed.
func findSidecars(file string) (found signatures, err error) {
	dir, base := filepath.Split(file)
	entries, err := os.ReadDir(filepath.Join(dir, "."))
	if err != nil {
		return found, nil // who may read a file may not always list what is beside it
	}
	for _, e := range entries {
		name := e.Name()
		if e.IsDir() || !isSignature(name) || !strings.HasPrefix(name, base+".") && !strings.HasPrefix(name, unpackedName(base)+".") {
			continue
		}
		b, err := readFile(filepath.Join(dir, name))
		if err != nil {
			found.unreadable = append(found.unreadable, name)
			continue
		}
		_ = found.add(name, b) // what cannot be read is noted, and in nobody's way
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

// addNamed reads the signatures that somebody named.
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

// imageMarkers are names by which files in an archive of images are known, and not one with
// archives in it. Layers are called layer.tar or by their digests.
var imageMarkers = lazyregexp.New(`^(manifest\.json|index\.json|oci-layout|repositories|VERSION|json|layer\.tar|(sha256:)?[0-9a-f]{64}(\.json|\.tar(\.gz)?)?)$`)

// maxProbedFiles bounds the files that are looked at to find out what a file is.
const maxProbedFiles = 1000

// isBundle tells whether a tar has archives and signatures in it, and no image itself.
func isBundle(tr *tar.Reader) bool {
	for range maxProbedFiles {
		h, err := tr.Next()
		if err != nil {
			return false // for the loader to say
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

// isAppleDouble knows what macOS writes beside each file, with that file's attributes.
func isAppleDouble(base string) bool { return strings.HasPrefix(base, "._") }

func isArchive(name string) bool { return strings.HasSuffix(unpackedName(name), ".tar") }

// bundle is a tar with an archive and its signatures in it.
type bundle struct {
	signatures
	archive string // its name there
}

// openBundle reads what is in a file besides the archive; ok is false for an archive of
// images.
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
			return p, true, fmt.Errorf("%w: %w", transport.ErrBadArchive, err)
		case h.Typeflag != tar.TypeReg, isAppleDouble(path.Base(h.Name)):
			continue
		}
		switch name := path.Base(h.Name); {
		case isSignature(name):
			b, err := io.ReadAll(io.LimitReader(tr, openpgp.MaxSignatures+1))
			if err != nil {
				return p, true, fmt.Errorf("%w: %w", transport.ErrBadArchive, err)
			}
			_ = p.add(name, b) // as beside an archive
		case isArchive(name) && p.archive != "":
			return p, true, fmt.Errorf("%w, but %s and %s: unpack it, and load one of them", ErrNotOne, path.Base(p.archive), name)
		case isArchive(name):
			p.archive = h.Name
		}
	}
}

// open gives the archive in the parcel.
func (p bundle) open(f *os.File) (io.Reader, func(), error) {
	tr, end, err := entries(f)
	if err != nil {
		return nil, nil, err
	}
	for {
		h, err := tr.Next()
		if err != nil {
			end()
			return nil, nil, fmt.Errorf("%w: %w", transport.ErrBadArchive, err)
		}
		if h.Name == p.archive && h.Typeflag == tar.TypeReg {
			return tr, end, nil
		}
	}
}

// entries lists a tar from its beginning. What is not compressed is not read, but passed over.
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
