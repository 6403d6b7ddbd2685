package listeners

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io/fs"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/typed"
)

// LoadOrCreateToken reads the API token at path, or creates a random one.
func LoadOrCreateToken(path string) (string, error) {
	token, err := typed.ReadToken(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return token, err
	}
	raw := make([]byte, 32)
	if _, err := rand.Read(raw); err != nil {
		return "", err
	}
	token = hex.EncodeToString(raw)
	return token, durable.Write(path, []byte(token+"\n"), 0o600)
}
