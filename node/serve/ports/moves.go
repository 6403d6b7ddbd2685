package ports

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
)

const movesFile = "ports.json"

// A Move replaces the port From of a setting with To.
type Move struct {
	Setting string `json:"setting"`
	From    uint16 `json:"from"`
	To      uint16 `json:"to"`
}

func (m Move) appliesTo(l Listener) bool {
	return m.Setting == l.Setting && m.From != 0 && int(m.From) == l.port()
}

// Moves are all moves of one node.
type Moves []Move

// Load returns the moves saved in the data directory home. A missing or damaged file has none, so the node chooses
// its ports again.
func Load(home string) Moves {
	b, _ := os.ReadFile(filepath.Join(home, movesFile))
	return decode(b)
}

func decode(b []byte) (moves Moves) {
	if json.Unmarshal(b, &moves) != nil {
		return nil
	}
	return moves
}

// Save replaces the moves in the data directory home. The caller holds that directory's lock.
func (moves Moves) Save(home string) error {
	path := filepath.Join(home, movesFile)
	switch {
	case slices.Equal(moves, Load(home)):
		return nil
	case len(moves) == 0:
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	b, err := json.Marshal(moves)
	if err != nil {
		return err
	}
	return durable.Write(path, append(b, '\n'), 0o600)
}

// Apply returns the address of l after the moves.
func (moves Moves) Apply(l Listener) string {
	for _, m := range moves {
		if m.appliesTo(l) {
			return l.withPort(int(m.To)).Addr
		}
	}
	return l.Addr
}

// String lists the new ports, as in "registry 17342, api 17343".
func (moves Moves) String() string {
	var words []string
	for _, m := range moves {
		words = append(words, fmt.Sprintf("%s %d", m.Setting, m.To))
	}
	return strings.Join(words, ", ")
}
