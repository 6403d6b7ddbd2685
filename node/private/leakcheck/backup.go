package leakcheck

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
)

// The lists are outside of the networks' own data, so a backup gets copies. These have only hashes of the digests,
// because the backup of one network must not name the layers of another.
//
// A copy is the file author/layers.PART.NETWORK, as the format of backups allows further files only in that folder.
// A network's own list is author/layers.PART, because the network may be restored under another name. After a restore,
// the copies wait there until the network is opened.
const (
	copiesDir      = "author"
	copyPrefix     = "layers."
	entriesPerPart = 500_000 // 36 MB, which is below the limit for a file in a backup
)

// Lists are the layer lists of a node, as one of its networks sees them.
type Lists struct {
	Dir string // has the lists of all networks
	Own string // the name of this network; "" if it is open
}

// Copies returns the files for a backup, by their names in it. They have the network's own list, and with withOthers
// also those of all other networks, including the ones that the node has left.
func (l Lists) Copies(withOthers bool) (map[string][]byte, error) {
	lists, err := listFiles(l.Dir)
	if err != nil {
		return nil, err
	}
	copies := map[string][]byte{}
	parts := map[string]int{}
	for _, list := range lists {
		suffix := ""
		if list.network != l.Own {
			suffix = "." + list.network
		}
		if suffix != "" && !withOthers {
			continue
		}
		file, err := members.OpenLayerFile(list.path)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", list.path, err)
		}
		for hashes := range slices.Chunk(file.Hashes(), entriesPerPart) {
			parts[suffix]++
			name := fmt.Sprintf("%s/%s%d%s", copiesDir, copyPrefix, parts[suffix], suffix)
			copies[name] = []byte(strings.Join(hashes, "\n") + "\n")
		}
	}
	return copies, nil
}

// Merge adds a file of a backup to its list, if it is one of [Lists.Copies]. It returns the list's network, or "" if
// nothing was new.
func (l Lists) Merge(name string, content []byte) (network string, _ error) {
	network = networkOfCopy(name, l.Own)
	if network == "" {
		return "", nil
	}
	file, err := openList(l.Dir, network)
	if err != nil {
		return "", err
	}
	isChanged, err := file.AddHashes(strings.Fields(string(content)))
	if err != nil || !isChanged {
		return "", err
	}
	return network, durable.SyncDir(l.Dir)
}

// MergeRestored moves the copies that a restore has left in the network's data directory home into the lists.
func (l Lists) MergeRestored(home string) error {
	copies, err := restoredCopies(home, l.Own)
	if err != nil {
		return err
	}
	for _, c := range copies {
		content, err := os.ReadFile(c.path)
		if err != nil {
			return err
		}
		if _, err := l.Merge(copiesDir+"/"+filepath.Base(c.path), content); err != nil {
			return err
		}
		if err := os.Remove(c.path); err != nil {
			return err
		}
	}
	return nil
}

// restoredCopies returns the copies in home, which is the data directory of the network own.
func restoredCopies(home, own string) (copies []listFile, _ error) {
	entries, err := filesys.ListDir(filepath.Join(home, copiesDir))
	for _, e := range entries {
		if network := networkOfCopy(copiesDir+"/"+e.Name(), own); network != "" {
			copies = append(copies, listFile{network, filepath.Join(home, copiesDir, e.Name())})
		}
	}
	return copies, err
}

// networkOfCopy returns whose list the file name in a backup of the network own is, or "" if it is no list.
func networkOfCopy(name, own string) string {
	rest, isCopy := strings.CutPrefix(name, copiesDir+"/"+copyPrefix)
	_, network, isOther := strings.Cut(rest, ".")
	if !isOther {
		network = own
	}
	if !isCopy || api.CheckNetworkName(network) != nil {
		return ""
	}
	return network
}
