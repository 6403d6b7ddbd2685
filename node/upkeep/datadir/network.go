package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/store/damage"
)

// ErrOtherNetwork means that the data directory, with its author's log and its peers, belongs to a network other
// than the requested one.
var ErrOtherNetwork = errors.New("the data directory belongs to another network")

// DefaultNetwork is the network of a data directory that was created without naming one.
const DefaultNetwork = "public"

// Network returns the name of the network that the data directory home belongs to. The first call saves requested as
// that name, or the default if requested is empty. Later calls return [ErrOtherNetwork] if requested differs.
func Network(home, requested string) (string, error) {
	path := filepath.Join(home, "network")
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if requested == "" {
			requested = DefaultNetwork
		}
		if requested == DefaultNetwork { // written first, because the network file marks the directory as complete
			if err := durable.Write(MainlineFile(home), nil, 0o600); err != nil {
				return "", err
			}
		}
		return requested, durable.Write(path, []byte(requested+"\n"), 0o600)
	}
	if err != nil {
		return "", err
	}
	known := strings.TrimSpace(string(b))
	if requested != "" && requested != known {
		return "", fmt.Errorf("%w: %s belongs to %q, not to %q", ErrOtherNetwork, home, known, requested)
	}
	return known, nil
}

// CheckNetwork returns an error unless home names the network of the logs in its database. [Network] would otherwise
// move the node to another one. A missing file is written again.
func CheckNetwork(home, ofLogs string) error {
	path := filepath.Join(home, "network")
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return durable.Write(path, []byte(ofLogs+"\n"), 0o600)
	}
	if err == nil && strings.TrimSpace(string(b)) != ofLogs {
		err = fmt.Errorf("the database belongs to the network %q", ofLogs)
	}
	return damage.Classify(path, err, "delete the file, and the node takes the name from its database")
}

// MainlineFile returns the path of the marker that turns on announcements to the mainline DHT by default.
func MainlineFile(home string) string { return filepath.Join(home, "mainline") }

// InvitationFile is the file that makes a data directory one of a private network.
const InvitationFile = "invitation"

// IsNew reports whether a data directory belongs to no network yet.
func IsNew(home string) bool {
	for _, name := range []string{"network", InvitationFile, RestoringDir} {
		if _, err := os.Stat(filepath.Join(home, name)); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	return filesys.IsEmpty(filepath.Join(home, "db")) // it may be an empty volume
}
