package audiencerule

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/durable"
)

// requestedFile holds the signs of the last "dockchain run --detach" that had any, and found the node running, and those
// of later restarts. They contain no secret. The node's flags and variables last through a restart, and these signs
// must too, so they are not kept in memory.
const requestedFile = "network.requested"

// RememberRequest records signs for the running node of home. They replace those of an earlier job.
func RememberRequest(home string, signs []Sign) error {
	b, _ := json.Marshal(signs) // cannot fail
	return durable.Write(filepath.Join(home, requestedFile), b, 0o600)
}

// AddToRequest is like [RememberRequest], but keeps the earlier signs.
func AddToRequest(home string, signs []Sign) error {
	all := RememberedRequest(home)
	for _, s := range signs {
		isSame := func(known Sign) bool { return known.Kind == s.Kind && known.Network == s.Network }
		if !slices.ContainsFunc(all, isSame) {
			all = append(all, s)
		}
	}
	return RememberRequest(home, all)
}

// RememberedRequest returns the signs that [RememberRequest] has recorded. They count as signs of the node's start.
func RememberedRequest(home string) (signs []Sign) {
	b, err := os.ReadFile(filepath.Join(home, requestedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || json.Unmarshal(b, &signs) != nil {
		signs = []Sign{{Kind: Request, Text: "the node's file " + requestedFile + " is unreadable"}}
	}
	for i := range signs {
		signs[i].Source = Setting
		signs[i].AtStart = true
		signs[i].isRemembered = true
	}
	return signs
}

// ForgetNetwork deletes the recorded signs for a network that the node has left.
func ForgetNetwork(home, network string) error {
	signs := RememberedRequest(home)
	isFor := func(s Sign) bool { return s.Network == network }
	if !slices.ContainsFunc(signs, isFor) {
		return nil
	}
	return RememberRequest(home, slices.DeleteFunc(signs, isFor))
}

// ForgetRequest deletes the record, for a node that starts with new flags and variables.
func ForgetRequest(home string) error {
	if err := os.Remove(filepath.Join(home, requestedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
