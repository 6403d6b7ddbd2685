package journal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
)

const (
	// checkpointTTL is how long a signed checkpoint is reused while the journal grows, so that witnesses contacted at
	// about the same time cosign the same one.
	checkpointTTL = 200 * time.Millisecond
	// resignInterval is how often an unchanged checkpoint is signed again, in case the author's keys have changed.
	resignInterval = time.Minute
	// saveInterval is how often cosignatures are saved to disk. Losing the latest ones costs only an extra request.
	saveInterval = 10 * time.Second

	cosignedFile = "cosigned"
	maxCosigned  = 4 << 20 // size limit of the file of saved witness signatures, in bytes
	// maxWitnesses is the maximum number of witnesses whose cosignatures are stored.
	maxWitnesses = note.MaxSigs
)

// Cosigned is the latest journal checkpoint that one witness has cosigned.
type Cosigned struct {
	Key  string    `json:"key"`  // the witness's C2SP verifier key
	Size uint64    `json:"size"` // number of cosigned entries
	Time time.Time `json:"time"`
	Note string    `json:"note"` // the checkpoint as a signed note, cosigned by this witness and maybe others
}

// cosignState holds the witnesses' latest cosignatures, which are saved periodically, and caches the latest signed
// checkpoint.
type cosignState struct {
	mu      sync.Mutex
	byKey   map[string]Cosigned // keyed by the witness's verifier key
	savedAt time.Time
	changed bool

	head     []byte // most recently signed checkpoint
	headSize uint64
	headAt   time.Time
}

func decodeCosigned(b []byte) (map[string]Cosigned, error) {
	var list []Cosigned
	if err := json.Unmarshal(b, &list); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadFile, err)
	}
	if len(list) > maxWitnesses {
		return nil, fmt.Errorf("%w: %d witnesses", errBadFile, len(list))
	}
	out := make(map[string]Cosigned, len(list))
	for _, c := range list {
		if _, err := note.Parse([]byte(c.Note)); err != nil {
			return nil, fmt.Errorf("%w: %w", errBadFile, err)
		}
		out[c.Key] = c
	}
	return out, nil
}

// loadCosigned loads the saved cosignatures. Errors are only logged, because witnesses can cosign again.
func (j *Journal) loadCosigned() {
	j.cosigned.byKey = map[string]Cosigned{}
	b, err := typed.ReadFile(filepath.Join(j.dir(), cosignedFile), maxCosigned)
	if err == nil {
		var by map[string]Cosigned
		if by, err = decodeCosigned(b); err == nil {
			j.cosigned.byKey = by
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		j.cfg.Log.Warn("cannot read what witnesses cosigned; asking them again", "err", err)
	}
}

// Origin returns the log name that appears in the journal's signed checkpoints, or "" if the journal has not been
// created yet.
func (j *Journal) Origin() string {
	if n := j.Number(); n != 0 {
		return witness.JournalOrigin(j.cfg.Origin, n)
	}
	return ""
}

// Checkpoint returns a signed checkpoint over the journal's first size entries.
func (j *Journal) Checkpoint(size uint64) ([]byte, error) {
	root, err := j.view().root(size)
	if err != nil {
		return nil, fmt.Errorf("signing the journal: %w", err)
	}
	return j.sign(j.Origin(), size, root)
}

// SealedOrigin returns origin with "/sealed" appended. An origin is the log name in a signed checkpoint.
// [Journal.SignSealed] signs the hash of encrypted entries under this name, so that the signature cannot be mistaken
// for a checkpoint of a real log.
func SealedOrigin(origin string) string { return origin + "/sealed" }

// SignSealed signs sum, the hash of encrypted entries that are being sent to a replica.
func (j *Journal) SignSealed(sum tlog.Hash) ([]byte, error) {
	return j.sign(SealedOrigin(j.Origin()), 1, sum)
}

func (j *Journal) sign(origin string, size uint64, root tlog.Hash) ([]byte, error) {
	key, err := j.cfg.Signer()
	if err != nil {
		return nil, fmt.Errorf("signing the journal: %w", err)
	}
	return ledger.SignCheckpoint(ledger.Checkpoint{Origin: origin, Size: size, Root: root}, key)
}

// Question returns a request that asks a witness how many entries of a journal it has cosigned. number is the ID of
// that journal, which is one of this author's. The request is a signed checkpoint of size 0.
func (j *Journal) Question(number uint64) ([]byte, error) {
	empty, err := tlog.TreeHash(0, nil)
	if err != nil {
		return nil, err
	}
	return j.sign(witness.JournalOrigin(j.cfg.Origin, number), 0, empty)
}

// Head returns the latest signed checkpoint and its size. The result is cached for 200 ms, even if the journal grows.
func (j *Journal) Head() (signed []byte, size uint64, err error) {
	s := &j.cosigned
	s.mu.Lock()
	defer s.mu.Unlock()
	age := time.Since(s.headAt)
	size = j.Size()
	if s.head != nil && (age < checkpointTTL || (size == s.headSize && age < resignInterval)) {
		return s.head, s.headSize, nil
	}
	signed, err = j.Checkpoint(size)
	if err != nil {
		return nil, 0, err
	}
	s.head, s.headSize, s.headAt = signed, size, time.Now()
	return signed, size, nil
}

// ProveGrowth returns the consistency proof from size older to size newer. It is a witness.Prover.
func (j *Journal) ProveGrowth(_ context.Context, older, newer uint64) ([]tlog.Hash, error) {
	return tlog.ProveTree(int64(newer), int64(older), j.view())
}

// Note records sig, the cosignature of the witness key on one of this journal's checkpoints.
func (j *Journal) Note(key note.Key, checkpoint []byte, sig note.Sig) error {
	n, err := note.Parse(checkpoint)
	if err != nil {
		return err
	}
	c, err := ledger.ParseCheckpointText(n.Text)
	if err != nil {
		return err
	}
	at, _ := note.Time(sig)
	s := &j.cosigned
	s.mu.Lock()
	for _, other := range s.byKey { // merge with other cosignatures of this checkpoint
		if o, err := note.Parse([]byte(other.Note)); err == nil && o.Text == n.Text {
			n = o
			break
		}
	}
	if n, err = n.With(sig); err == nil && (len(s.byKey) < maxWitnesses || s.byKey[key.String()].Key != "") {
		s.byKey[key.String()] = Cosigned{Key: key.String(), Size: c.Size, Time: time.Unix(at, 0).UTC(), Note: string(n.Encode())}
		s.changed = true
	}
	due := time.Since(s.savedAt) >= saveInterval
	s.mu.Unlock()
	if err != nil || !due {
		return err
	}
	return j.saveCosigned()
}

// Cosigned returns each witness's latest cosigned checkpoint, keyed by verifier key.
func (j *Journal) Cosigned() map[string]Cosigned {
	j.cosigned.mu.Lock()
	defer j.cosigned.mu.Unlock()
	out := make(map[string]Cosigned, len(j.cosigned.byKey))
	for key, c := range j.cosigned.byKey {
		out[key] = c
	}
	return out
}

// CosignedSize returns the largest journal size that any witness has cosigned.
func (j *Journal) CosignedSize() uint64 {
	j.cosigned.mu.Lock()
	defer j.cosigned.mu.Unlock()
	return j.cosigned.size()
}

func (s *cosignState) size() (most uint64) {
	for _, c := range s.byKey {
		most = max(most, c.Size)
	}
	return most
}

// saveCosigned saves changed cosignatures to the journal's directory, and the cosigned size to the database, which
// backups include.
func (j *Journal) saveCosigned() error {
	s := &j.cosigned
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.changed {
		return nil
	}
	list := make([]Cosigned, 0, len(s.byKey))
	for _, c := range s.byKey {
		list = append(list, c)
	}
	b, err := json.Marshal(list)
	if err == nil {
		err = writeSynced(filepath.Join(j.dir(), cosignedFile), b)
	}
	if err == nil {
		err = j.writeMarker()
	}
	if err != nil {
		return fmt.Errorf("saving what witnesses cosigned: %w", err)
	}
	s.changed, s.savedAt = false, time.Now()
	return nil
}
