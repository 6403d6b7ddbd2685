package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/upkeep/healing"
)

// An unmounted networks/ looks like that of a node without private networks. Such a node would publish their layers,
// take their pushes into its first network, and omit them from backups. So a file outside that folder names the
// secondary networks, one on each line. It exists without names if the folder has only lists of private layers.
const requiredNetworksFile = "networks.required"

// CheckNetworks returns an error if home lacks a network that the node has joined, or its lists of private layers. It
// changes nothing, and needs no lock.
func CheckNetworks(home string) error {
	missing, err := missingFolders(home)
	if err != nil || len(missing) == 0 {
		return err
	}
	path, repair := missing[0], healing.Command(home, "repair")
	if path == filepath.Join(home, SecondaryDir) {
		return &damage.Error{
			Path:  path,
			Cause: errors.New("it is empty, so its disk may not be mounted"),
			Fix:   "nothing was deleted. Mount that disk. To go on without its lists of private layers, run " + repair,
		}
	}
	restore := healing.Command(home, "restore FILE --network "+filepath.Base(path))
	return &damage.Error{
		Path:  path,
		Cause: errors.New("the data of this network is missing, so its disk may not be mounted"),
		Fix: "nothing was deleted. Mount that disk. To get the network from a backup, run " + restore +
			". If you have left it, or want to go on without it, run " + repair,
	}
}

// RequireNetworks makes [CheckNetworks] require all that networks/ has now, besides what it requires already.
func RequireNetworks(home string) error {
	required, isMarked, err := requiredNetworks(home)
	if err != nil {
		return err
	}
	present, err := SecondaryNames(home)
	if err != nil {
		return err
	}
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(required, present))))
	if isMarked && slices.Equal(all, required) {
		return nil
	}
	return writeRequiredNetworks(home, all)
}

// ReleaseNetwork lets the node start without the named network. Call it before the network's data is deleted.
func ReleaseNetwork(home, name string) error {
	required, _, err := requiredNetworks(home)
	if err != nil {
		return err
	}
	return writeRequiredNetworks(home, slices.DeleteFunc(required, func(other string) bool { return other == name }))
}

// AcceptNetworks lets the node start with what networks/ has now. It returns the folders that it gives up.
func AcceptNetworks(home string) (missing []string, _ error) {
	missing, err := missingFolders(home)
	if err != nil || len(missing) == 0 {
		return nil, err
	}
	present, err := SecondaryNames(home)
	if err != nil {
		return nil, err
	}
	return missing, writeRequiredNetworks(home, present)
}

// missingFolders returns the folders of the required networks that have no data. If there are none, it returns
// networks/ itself if that is required and empty. A deleted networks/ is no mount point, so it does not count.
func missingFolders(home string) (missing []string, _ error) {
	required, isMarked, err := requiredNetworks(home)
	if err != nil || !isMarked {
		return nil, err
	}
	present, err := SecondaryNames(home)
	if err != nil {
		return nil, fmt.Errorf("listing the secondary networks: %w", err)
	}
	for _, name := range required {
		if !slices.Contains(present, name) {
			missing = append(missing, SecondaryHome(home, name))
		}
	}
	dir := filepath.Join(home, SecondaryDir)
	_, absent := os.Stat(dir)
	if len(missing) == 0 && absent == nil && filesys.IsEmpty(dir) {
		missing = append(missing, dir)
	}
	return missing, nil
}

// requiredNetworks returns the valid names in requiredNetworksFile, and whether that file exists.
func requiredNetworks(home string) (names []string, isMarked bool, _ error) {
	b, err := os.ReadFile(filepath.Join(home, requiredNetworksFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	isInvalid := func(name string) bool { return api.CheckNetworkName(name) != nil }
	return slices.DeleteFunc(strings.Fields(string(b)), isInvalid), true, err
}

// writeRequiredNetworks writes requiredNetworksFile, or removes it if the node needs nothing in networks/.
func writeRequiredNetworks(home string, names []string) error {
	entries, err := filesys.ListDir(filepath.Join(home, SecondaryDir))
	if err != nil {
		return err
	}
	path := filepath.Join(home, requiredNetworksFile)
	hasLists := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Type().IsRegular() })
	if len(names) > 0 || hasLists {
		if err := durable.Write(path, []byte(strings.Join(names, "\n")+"\n"), 0o600); err != nil {
			return err
		}
		return chownLike(home, path)
	}
	if err := os.Remove(path); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	return durable.SyncDir(home)
}
