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

// stagedSuffix marks the file with the founder's next invitation. It replaces the current one as soon as the log
// lists its key, so a crash cannot lock the founder out.
const stagedSuffix = ".staged"

// isFounder reports whether m is one of the founder's keys. Nobody else can be invited under the founder's name.
func (s *snapshot) isFounder(m *member) bool { return m.Name == s.members[0].Name }

// StageFounderKey implements authorlog.FounderKey. It returns nothing on the node of another member.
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

// founderRemoval returns the removal of one of the founder's keys. It lists the founder's log, because nodes name only
// the listed authors of a removed key. The listed size does not limit that log.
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

// RemovesFounderKey implements authorlog.FounderKey. It goes by the key, since a thief can put any name in a removal.
func (l *List) RemovesFounderKey(e *ledger.Entry) bool {
	removal, ok := ledger.MemberIn(e)
	snap := l.snapshot.Load()
	listed := snap.member(removal.Key)
	return ok && removal.Removed && listed != nil && snap.isFounder(listed)
}

// adoptStagedKey switches to the staged invitation, if snap lists its key. The caller holds reloadMu.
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
