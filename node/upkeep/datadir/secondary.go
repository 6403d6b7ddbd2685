package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
)

// SecondaryDir is the folder that has a data directory for each secondary network.
const SecondaryDir = "networks"

// SecondaryHome returns the data directory of the named secondary network.
func SecondaryHome(home, name string) string { return filepath.Join(home, SecondaryDir, name) }

// IsSecondary reports whether home is the data directory of a secondary network.
func IsSecondary(home string) bool {
	dir := filepath.Dir(filepath.Clean(home))
	_, err := os.Stat(filepath.Join(filepath.Dir(dir), "network"))
	return filepath.Base(dir) == SecondaryDir && err == nil
}

// SecondaryNames returns the names of the secondary networks in a data directory.
func SecondaryNames(home string) ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(home, SecondaryDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range entries {
		if holdsNetwork(SecondaryHome(home, e.Name())) && api.CheckNetworkName(e.Name()) == nil {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// holdsNetwork reports whether dir has a private network's invitation or records. A network that has lost its
// invitation keeps its name. Otherwise its pushes would reach the primary network, and joining again would delete it.
func holdsNetwork(dir string) bool {
	_, noInvitation := os.Stat(filepath.Join(dir, InvitationFile))
	_, notPrivate := os.Stat(filepath.Join(dir, "db", "format"))
	return noInvitation == nil || (notPrivate == nil && !filesys.IsEmpty(filepath.Join(dir, "db", "records")))
}
