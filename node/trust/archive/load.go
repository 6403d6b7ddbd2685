package archive

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/transport"
)

// Loading specifies an archive to load and the signatures that it needs.
type Loading struct {
	File       string    // docker save output, optionally compressed or bundled in a tar with its signatures
	Stream     io.Reader // if set, the archive is read from it, and File and its adjacent signatures are ignored
	Signatures []string  // signature files, in addition to those next to File

	Trust   *people.Trust
	Keyring []*openpgp.Key // extra keys to trust for this load

	Exactly int // number of signatures to require, overriding the trust rules; 0 if unset
	AtLeast int // minimum number of signatures; trust rules may require more; 0 if unset

	Progress transport.Progress // receives progress updates while the archive is read; may be nil
}

// TrustKeyring adds the keys in a gpg export or keyring file to l.Keyring.
func (l *Loading) TrustKeyring(file []byte) error {
	keys, err := openpgp.ReadKeys(file)
	l.Keyring = append(l.Keyring, keys...)
	return filetype.Explain(file, err)
}

// Loaded is the result of Load. It is also filled in if the archive had too few signatures.
type Loaded struct {
	Archive  string          `json:"archive"`
	Images   []string        `json:"images"` // names reported by the Engine, or IDs of unnamed images
	Required int             `json:"required"`
	Provided int             `json:"provided"`
	Signers  []people.Signer `json:"signers"`

	Said []string `json:"-"` // the Engine's output: "Loaded image: debian:12"
}

// Engine loads image archives. It must load nothing if write fails.
type Engine interface {
	LoadArchive(ctx context.Context, write func(io.Writer) error) (said []string, err error)
}

// Load loads an archive if enough trusted people signed it. Otherwise it returns ErrTooFew, and the result lists the
// signers.
func Load(ctx context.Context, e Engine, l Loading) (Loaded, error) {
	res := Loaded{Archive: l.File, Images: []string{}, Signers: []people.Signer{}}
	src, err := l.open(ctx)
	if err != nil {
		return res, err
	}
	defer src.close()
	said, err := e.LoadArchive(ctx, func(w io.Writer) error { return l.sendVerified(ctx, src, w, &res) })
	if err != nil {
		return res, err
	}
	res.Said, res.Images = said, parseLoadedImages(said)
	return res, nil
}

// source is the archive and its signatures.
type source struct {
	io.Reader
	signatures
	name  string
	size  int64 // size of the archive in bytes, or -1 if unknown
	close func()
}

// open opens the archive and collects its signatures. The file may be a bundle of both.
func (l *Loading) open(ctx context.Context) (_ *source, err error) {
	src := &source{Reader: l.Stream, size: -1, close: func() {}}
	if l.Stream == nil {
		f, err := os.Open(l.File)
		if err != nil {
			return nil, err
		}
		src.Reader, src.name, src.close = f, filepath.Base(l.File), func() { _ = f.Close() } // it was only read
		defer func() {
			if err != nil {
				src.close()
			}
		}()
		if err := src.find(ctx, f, l.File); err != nil {
			return nil, err
		}
	}
	if err = src.addNamed(l.Signatures); err != nil {
		return nil, err
	}
	return src, nil
}

func (src *source) find(ctx context.Context, f *os.File, file string) error {
	st, err := f.Stat()
	if err != nil {
		return err
	}
	if src.signatures, err = findSidecars(file); err != nil || !st.Mode().IsRegular() {
		return err
	}
	src.size = st.Size()
	p, ok, err := openBundle(ctx, f)
	if err != nil {
		return err
	}
	if !ok {
		_, err = f.Seek(0, io.SeekStart)
		return err
	}
	r, end, err := p.open(f)
	if err != nil {
		return err
	}
	src.Reader, src.signatures, src.name, src.size = r, p.signatures, filepath.Base(p.archive), -1
	src.close = func() { end(); _ = f.Close() }
	return nil
}

// sendVerified streams the archive to w, and writes the tar trailer only if it has enough trusted signatures.
func (l *Loading) sendVerified(ctx context.Context, src *source, w io.Writer, res *Loaded) error {
	by, err := trustedSigners(l.Trust, l.Keyring)
	if err != nil {
		return err
	}
	var ours []*openpgp.Signature // hash only for signatures by trusted keys
	for _, s := range src.all {
		for _, b := range by {
			for _, k := range b.keys {
				if s.By(k) {
					ours = append(ours, s.Signature)
				}
			}
		}
	}
	packed, bare := openpgp.Over(ours...), openpgp.Over(ours...)
	raw := newHashingReader(&progressReader{Reader: src, what: src.name, total: src.size, report: l.Progress}, packed)
	defer raw.finish()
	plain, compressed, err := transport.Unpacked(raw)
	if err != nil {
		return err
	}
	defer plain.Close()
	var in io.Reader = plain
	data := []*openpgp.Data{packed}
	if compressed {
		inner := newHashingReader(plain, bare)
		defer inner.finish()
		in, data = inner, append(data, bare)
	}
	sent, err := transport.Relay(ctx, in, w)
	if err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, raw); err != nil { // trailing bytes are signed too
		return fmt.Errorf("reading archive: %w", err)
	}
	raw.finish()
	if inner, ok := in.(*hashingReader); ok {
		inner.finish()
	}
	if err := l.checkRoles(sent.Names); err != nil {
		return err
	}
	seen := verifySignatures(src.signatures, by, src.name, time.Now(), data...)
	var missing []string
	res.Required, res.Provided, missing = seen.evaluate(l.requirements(sent.Names, len(src.all)+len(src.unreadable)))
	if res.Signers = seen.signers(missing, src.unreadable); res.Provided < res.Required {
		return fmt.Errorf("%w: %d required, %d provided", ErrTooFew, res.Required, res.Provided)
	}
	return sent.End()
}
