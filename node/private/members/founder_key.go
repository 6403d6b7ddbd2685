package members

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
)

// stagedSuffix is appended to the invitation file's name to store the network founder's new key during a key rotation.
// That file replaces the current one once the founder's log lists the new key, so a crash cannot lock the founder out.
const stagedSuffix = ".staged"

// isFounder reports whether m is one of the founder's keys. Nobody else can be invited under the founder's name.
func (s *snapshot) isFounder(m *member) bool { return m.Name == s.members[0].Name }

// StageFounderKey generates and saves a new member key for the network's founder, without using it yet. It returns the
// log statements that add the new key and remove the old ones, or nil if this node is not the founder's. It implements
// signing.FounderKey.
func (l *List) StageFounderKey() ([]ledger.Statement, error) {
	l.reloadMu.Lock()
	defer l.reloadMu.Unlock()
	current, snap := l.Invitation(), l.snapshot.Load()
	if l.cfg.Me != current.Founder {
		return nil, nil
	}
	staged, err := current.withNewKey(current.Member, time.Time{})
	if err != nil {
		return nil, err
	}
	changes := []ledger.Member{
		{Name: staged.Member, Key: staged.publicKey()},
		l.founderRemoval(snap, current.publicKey()),
	}
	for _, m := range snap.members {
		if m.Name == current.Member && !m.Removed && !m.Key.Equal(current.publicKey()) {
			changes = append(changes, l.founderRemoval(snap, m.Key))
		}
	}
	statements := make([]ledger.Statement, len(changes))
	for i, m := range changes {
		if statements[i], err = m.Attest(current.Founder); err != nil {
			return nil, err
		}
	}
	return statements, durable.Write(l.cfg.InvitationFile+stagedSuffix, []byte(staged.Encode()+"\n"), 0o600)
}

// founderRemoval builds the record that removes one of the network founder's member keys. The record lists the
// founder's log, because an author of a removed key keeps its member name only if it is listed. Unlike other members'
// logs, the founder's may still grow beyond the listed size.
func (l *List) founderRemoval(snap *snapshot, key ed25519.PublicKey) ledger.Member {
	i := l.Invitation()
	logs := map[ledger.AuthorID]uint64{i.Founder: snap.size}
	if m := snap.member(key); m != nil {
		for _, a := range m.authors[:min(len(m.authors), ledger.MaxRemovedLogs-1)] {
			if head, err := l.deps.Ledger.Head(a.id); err == nil {
				logs[a.id] = head.Size
			}
		}
	}
	return ledger.Member{Name: i.Member, Key: key, Removed: true, Logs: logs}
}

// RemovesFounderKey reports whether the log entry e removes a member key of the network's founder. It checks the key
// and not the name in e, because someone who stole the signing key could put any name there. It implements
// signing.FounderKey.
func (l *List) RemovesFounderKey(e *ledger.Entry) bool {
	removal, ok := ledger.MemberIn(e)
	snap := l.snapshot.Load()
	listed := snap.member(removal.Key)
	return ok && removal.Removed && listed != nil && snap.isFounder(listed)
}

// adoptStagedKey completes a rotation of the founder's member key: it switches to the saved new key if the member list
// snap contains it. The caller must hold reloadMu.
func (l *List) adoptStagedKey(snap *snapshot) error {
	path := l.cfg.InvitationFile + stagedSuffix
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	staged, err := Parse(string(b))
	if err != nil {
		return fmt.Errorf("reading %s: %w", path, err)
	}
	if snap.member(staged.publicKey()) == nil {
		return nil
	}
	if err := os.Rename(path, l.cfg.InvitationFile); err != nil {
		return err
	}
	l.invitation.Store(&staged)
	l.Heard(staged.key, "")
	return durable.SyncDir(filepath.Dir(path))
}
