package healing

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/p2p"
)

const (
	peerKeyFile    = "peer.key"
	witnessKeyFile = "witness.key"
)

// credentials are the files that a node creates if they are missing.
var credentials = []struct {
	file, what string
	check      func(path string) error
}{
	{witnessKeyFile, "witness key", authorkeys.CheckKeyFile},
	{peerKeyFile, "peer id", checkPeerKey},
	{"api.token", "API token", checkToken},
	{"registry.key", "certificate for --registry-ca", checkCertificate},
}

// CheckCredentials sets the damaged keys and tokens of a pure cache aside, except the author's. For any other node, it
// returns the first damage. Offline, it checks only the witness key, so that the others cannot prevent a backup.
func (d Dir) CheckCredentials(isPureCache, isOnline bool) error {
	for _, c := range credentials {
		if !d.has(c.file) || (!isOnline && c.file != witnessKeyFile) {
			continue
		}
		path := d.path(c.file)
		fix := "delete the file, and the node gets a new " + c.what
		if c.file == peerKeyFile && keeperstate.In(d.home).IsKeeper() {
			fix = "keys for CI name this id. Restore a backup into another directory, and copy its file here; or " + fix
		}
		err := damage.Classify(path, c.check(path), fix)
		if damage.In(err) == nil || errors.Is(err, fs.ErrNotExist) {
			continue // the file's owner reports permissions and dangling links
		}
		if !isPureCache {
			return err
		}
		if err := errors.Join(os.Rename(path, path+".damaged"), durable.SyncDir(d.home)); err != nil {
			return fmt.Errorf("setting a damaged file aside: %w", err)
		}
		d.report(c.file + " was damaged, so the node has a new " + c.what)
	}
	return nil
}

// ReportMismatchedKey reports a key file of the author that does not fit keys, the state of the log. The node still
// runs, because the next key can replace a bad signing key.
func (d Dir) ReportMismatchedKey(keys ledger.KeyState) {
	if path := authorkeys.In(d.home).MismatchedKey(keys); path != "" {
		d.report(path + " did not hold the key that your log names; put it back from a backup")
	}
}

func checkPeerKey(path string) error {
	_, err := p2p.LoadOrCreateKey(path)
	if errors.Is(err, p2p.ErrKeyMode) {
		return nil
	}
	return err
}

func checkToken(path string) error {
	b, err := os.ReadFile(path)
	if err == nil {
		_, err = typed.Token(b)
	}
	return err
}

func checkCertificate(path string) error {
	pair, err := tls.LoadX509KeyPair(path, path)
	if err != nil {
		return err
	}
	return pair.Leaf.CheckSignature(pair.Leaf.SignatureAlgorithm, pair.Leaf.RawTBSCertificate, pair.Leaf.Signature)
}
