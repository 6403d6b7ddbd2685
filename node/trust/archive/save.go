package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/gpg"
	"github.com/dockchains/dockchain/node/transport"
)

// Saving specifies an image to save to a file, and the keys to sign it with.
type Saving struct {
	Image string // name or ID of the image to save, as passed to docker save
	File  string
	Keys  []string // the user's gpg keys to sign with; may be empty

	Signing func() // called before gpg runs and possibly prompts; may be nil
}

// Saved is the result of Save.
type Saved struct {
	Image      string   `json:"image"`
	Archive    string   `json:"archive"`
	Size       int64    `json:"size"`
	Existed    bool     `json:"existed,omitempty"` // the file already had the image, and is unchanged
	Signatures []string `json:"signatures"`
}

// Saver exports images from a Docker Engine.
type Saver interface {
	// ID returns an image's ID, or "" if the image does not exist.
	ID(ctx context.Context, ref string) (string, error)
	SaveArchive(ctx context.Context, ref string, w io.Writer) error
}

// Save writes an image to a file and signs the file. If the file already contains the image, it is only signed. This
// lets several people sign the same bytes, since the Engine's output differs each time. If the Engine does not have
// the image, its name is looked up in the file.
func Save(ctx context.Context, e Saver, s Saving) (Saved, error) {
	res := Saved{Image: s.Image, Archive: s.File, Signatures: []string{}}
	for _, key := range s.Keys { // before anything is written
		if err := gpg.Find(ctx, key); err != nil {
			return res, err
		}
	}
	found, err := findSidecars(s.File)
	if err != nil {
		return res, err
	}
	if len(s.Keys) > 0 || len(found.all) > 0 {
		if res.Existed, err = containsImage(ctx, e, s); err != nil {
			return res, err
		}
	}
	if !res.Existed {
		if _, err := os.Stat(s.File); err == nil && len(found.all) > 0 {
			return res, fmt.Errorf("%s: %w: %s", s.File, ErrSigned, found.all[0].file)
		}
		if err := writeAtomic(s.File, func(w io.Writer) error { return e.SaveArchive(ctx, s.Image, w) }); err != nil {
			return res, err
		}
	}
	st, err := os.Stat(s.File)
	if err != nil {
		return res, err
	}
	res.Size = st.Size()
	if s.Signing != nil {
		s.Signing()
	}
	for _, key := range s.Keys {
		name, err := sign(ctx, s.File, key)
		if err != nil {
			return res, fmt.Errorf("signing %s: %w", s.File, err)
		}
		res.Signatures = append(res.Signatures, name)
	}
	return res, nil
}

// keyIDRegexp matches a hex key ID or fingerprint.
var keyIDRegexp = lazyregexp.New(`^(?:0[xX])?([0-9a-fA-F]{8,40})!?$`)

// sign writes a detached signature next to file, and returns its name, which includes the last 8 digits of the key ID.
func sign(ctx context.Context, file, key string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	made, err := gpg.Sign(ctx, key, f)
	if err != nil {
		return "", err
	}
	// No data is hashed, so Altered is expected. This only checks that the key and algorithms are acceptable.
	if fault := made.Key.Check(made.Signature, openpgp.Over(made.Signature), time.Now()); fault != nil && fault.Word != openpgp.Altered {
		return "", fmt.Errorf("%w: %w", ErrNotCounted, fault)
	}
	id := made.Key.Fingerprint()
	if m := keyIDRegexp().FindStringSubmatch(strings.ReplaceAll(key, " ", "")); m != nil {
		id = strings.ToUpper(m[1])
	}
	name := file + "." + id[len(id)-8:] + ".sig"
	return name, durable.Write(name, made.Bytes(), 0o644)
}

// containsImage reports whether s.File exists and contains s.Image.
func containsImage(ctx context.Context, e Saver, s Saving) (bool, error) {
	if st, err := os.Stat(s.File); errors.Is(err, fs.ErrNotExist) || (err == nil && st.Size() == 0) {
		return false, nil
	}
	f, err := os.Open(s.File)
	if err != nil {
		return false, err
	}
	defer f.Close()
	id, err := savedID(ctx, e, s.Image)
	if err != nil {
		return false, err
	}
	if id == "" && len(s.Keys) > 0 {
		err := checkImage(ctx, s)
		return err == nil, err
	}
	plain, _, err := transport.Unpacked(f)
	if err != nil {
		return false, nil // not an archive
	}
	defer plain.Close()
	ids, err := transport.ImageIDs(ctx, plain)
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	return err == nil && slices.Contains(ids, id), nil
}

// checkImage returns an error unless s.File has an intact image with the name or digest s.Image.
func checkImage(ctx context.Context, s Saving) error {
	h, err := transport.NewHasher()
	if err != nil {
		return err
	}
	_, err = h.HashPath(ctx, s.File, s.Image, nil)
	return errors.Join(err, h.Close())
}

// savedID returns the ID that an image has in the archives that e writes.
func savedID(ctx context.Context, e Saver, ref string) (string, error) {
	if e, ok := e.(interface {
		SavedID(ctx context.Context, ref string) (string, error)
	}); ok {
		return e.SavedID(ctx, ref)
	}
	return e.ID(ctx, ref)
}

// writeAtomic creates or replaces path atomically. Special files such as pipes are written directly. The content is
// compressed as the extension of path says.
func writeAtomic(path string, write func(io.Writer) error) error {
	write, err := transport.CompressFor(path, write)
	if err != nil {
		return err
	}
	if st, err := os.Stat(path); err == nil && !st.Mode().IsRegular() {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		return errors.Join(write(f), f.Close())
	}
	return durable.WriteFunc(path, 0o644, write)
}
