package healing

import (
	"bytes"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/storage/kvbatch"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// Packages access, mirror, pulled and tags describe the keys of the bucket store.Upstream.
const upstreamPrefix, originsKey = "upstream/", "origins/"

// closeCache deletes the permissions that a lost record may have overruled. The registry then decides again, and the
// layers are used once it has shown a sample.
func (m *Mender) closeCache() error {
	if !m.lost.Touches(upstreamPrefix) {
		return nil
	}
	bucket, changes := m.deps.Store.Upstream(), map[string][]byte{} // nil deletes the key
	for _, sentinel := range []string{"restricted/-", "open/-"} {
		if m.lost.MayHave(upstreamPrefix + sentinel) {
			changes[sentinel] = []byte{} // or the node would guess the lost origins, as after an upgrade
		}
	}
	err := bucket.View(func(tx kv.Txn) error {
		isClosed := m.closedRepositories(tx)
		for d, b := range tx.Each(originsKey, "") {
			all := bytes.Split(b, []byte("\n"))
			kept := slices.DeleteFunc(slices.Clone(all), func(o []byte) bool { return isClosed(access.ParseOrigin(string(o)).Repository) })
			if len(kept) < len(all) {
				changes[originsKey+d] = append([]byte(nil), bytes.Join(kept, []byte("\n"))...)
			}
		}
		for prefix, isPermit := range map[string]bool{"tag/": false, "image/": false, "permit/": true, "consent/": true} {
			for name := range kv.Keys(tx, prefix, "") {
				ref, err := upstream.ParseRef(name)
				repo := ref.Repository()
				if err == nil && (isClosed(repo) || isPermit && m.lost.Touches(upstreamPrefix+"refused/"+repo+"@")) {
					changes[prefix+name] = nil
				}
			}
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	return kvbatch.Write(bucket, changes)
}

// closedRepositories returns a function that reports whether a repository may have lost a refusal of its registry, or
// the record that it needs a client's login.
func (m *Mender) closedRepositories(tx kv.Txn) func(repository string) bool {
	needsLogin := map[string]bool{}
	if m.lost.Touches(upstreamPrefix + "restricted/") {
		for _, b := range tx.Each(originsKey, "") {
			for line := range strings.SplitSeq(string(b), "\n") {
				if o := access.ParseOrigin(line); o.Scope == access.ClientLogin {
					needsLogin[o.Repository] = true
				}
			}
		}
	}
	return func(repository string) bool {
		answer := upstreamPrefix + "answer/" + repository
		return needsLogin[repository] || m.lost.MayHave(answer) || m.lost.Touches(answer+":", answer+"@")
	}
}
