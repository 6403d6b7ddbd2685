package healing

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// Packages access, mirror, pulled and tags describe the keys of the bucket store.Upstream.
const originsKey = "origins/"

// closeCache deletes the permissions that a lost record may have overruled. The registry then decides again, and the
// layers are used once it has shown a sample.
func (m *Mender) closeCache() error {
	if m.lost.Stage != loss.Found || !m.lost.Touches(recordkind.Upstream) {
		return nil
	}
	bucket, changes := m.deps.Store.Upstream(), map[string][]byte{} // nil deletes the key
	for _, sentinel := range []string{"restricted/-", "open/-"} {
		if m.lost.MayHave(recordkind.Upstream + sentinel) {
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
		prefixes := map[string]bool{"tag/": false, "image/": false, "referrers/": false, "permit/": true, "consent/": true}
		for prefix, isPermit := range prefixes {
			for name := range kv.Keys(tx, prefix, "") {
				ref, err := upstream.ParseRef(name)
				repo := ref.Repository()
				if err == nil && (isClosed(repo) || (isPermit && m.lost.Touches(recordkind.Refusal+repo+"@"))) {
					changes[prefix+name] = nil
				}
			}
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	var deleted loss.Set // a backup may bring these back, together with the lost ones
	for key, value := range changes {
		if value == nil {
			deleted.Keys = append(deleted.Keys, recordkind.Upstream+key)
		}
	}
	m.lost.Set = m.lost.With(deleted)
	if err := m.lost.Write(m.dir.path("db")); err != nil {
		return err
	}
	return kv.WriteBatches(bucket, changes)
}

// closedRepositories returns a function that reports whether a repository may have lost a refusal of its registry, or
// the record that it needs a client's login. A public one stays open if nothing points to its records: in an outage,
// clients get the time of the answer on which the node relies.
func (m *Mender) closedRepositories(tx kv.Txn) func(repository string) bool {
	narrowest := map[string]access.Scope{}
	for _, b := range tx.Each(originsKey, "") {
		for line := range strings.SplitSeq(string(b), "\n") {
			o := access.ParseOrigin(line)
			narrowest[o.Repository] = min(o.Scope, cmp.Or(narrowest[o.Repository], access.Public))
		}
	}
	located := m.lost.Located()
	return func(repository string) bool {
		lost, answer := m.lost.Set, recordkind.RegistryAnswer+repository
		if narrowest[repository] > access.NodeLogin {
			lost = located
		}
		return lost.MayHave(answer) || lost.Touches(answer+":", answer+"@") ||
			(narrowest[repository] == access.ClientLogin && lost.Touches(recordkind.RestrictedName))
	}
}
