package authorkeys

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// maxKeyFile is the size limit, in bytes, of a key file that a user supplies.
const maxKeyFile = 64 << 10

// LoadOrCreateKey reads the private key at path. If there is none, it creates one and syncs it to disk.
func LoadOrCreateKey(path string) (ledger.Key, error) {
	key, found, err := loadKey(path)
	if err != nil || found {
		return key, err
	}
	return createKey(path)
}

// loadKey reads the private key at path, if it exists. It refuses a file that other users can access, unless this
// user cannot change that, as on exFAT. The node warns about such files when it starts.
func loadKey(path string) (key ledger.Key, found bool, err error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return key, false, nil
	}
	if err != nil {
		return key, false, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return key, false, err
	}
	if !filesys.IsPrivate(info.Mode()) && filesys.CanMakePrivate(path) {
		return key, false, exposedKeyError(path)
	}
	if key, err = readKey(b); err != nil {
		return key, false, fmt.Errorf("reading key %s: %w", path, err)
	}
	return key, true, nil
}

func exposedKeyError(path string) error {
	return fmt.Errorf("key %s can be read by others: run chmod 600 on it", path)
}

func readKey(b []byte) (ledger.Key, error) {
	text, err := typed.PEM(b)
	if err != nil {
		return ledger.Key{}, err
	}
	if bytes.HasPrefix(text, []byte("dockchain-holder+")) {
		return ledger.Key{}, fmt.Errorf("%w: this is the NAME.pub for the others; use the NAME.key beside it",
			ledger.ErrBadKey)
	}
	return ledger.ParsePrivate(text)
}

func createKey(path string) (ledger.Key, error) {
	key, err := ledger.GenerateKey(rand.Reader)
	if err != nil {
		return key, err
	}
	b, err := key.MarshalPrivate()
	if err != nil {
		return key, err
	}
	return key, durable.Write(path, b, 0o600)
}

// loadExistingKey reads the private key at path. It fails if the file is missing or other users can access it.
func loadExistingKey(path string) (ledger.Key, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !filesys.IsPrivate(info.Mode()) {
		return ledger.Key{}, exposedKeyError(path)
	}
	key, found, err := loadKey(path)
	if err == nil && !found {
		err = fmt.Errorf("%w: %s", fs.ErrNotExist, path)
	}
	return key, err
}

func copyKey(from, to string) (ledger.Key, error) {
	key, err := loadExistingKey(from)
	if err != nil {
		return key, err
	}
	b, err := key.MarshalPrivate()
	if err != nil {
		return key, err
	}
	return key, durable.Write(to, b, 0o600)
}
