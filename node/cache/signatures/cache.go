package signatures

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Signatures of upstream images are cached in the bucket store.Upstream, as gzipped JSON:
//
//	signed/quay.io/org/app@sha256:…   -> {"checked":TIME,"from":{"sha256:…":[SIGNATURE,…]},"responses":{…}}
const (
	signatureKey = "signed/"
	// writesPerEviction spreads the cost of counting the records. One eviction removes more than that many.
	writesPerEviction = 100
	// maxSignatureRecords bounds the images whose signatures are remembered although they are not cached.
	maxSignatureRecords    = 2000
	maxSignatureRecordSize = 1 << 20 // bytes of cached signatures per image; two such records fit in a transaction
)

// signatureRecord holds an image's signatures, keyed by the manifest that contains them.
type signatureRecord struct {
	Checked    time.Time                            `json:"checked"` // when the registry was queried; zero if its response was incomplete
	ByManifest map[digest.Digest][]cosign.Signature `json:"from"`
	// Public is set if the image needs no login, so that its signatures may be sent to neighbours.
	Public bool `json:"open,omitempty"`
	// Responses holds what the registry has sent. It is nil if that is too large, or if an earlier version saved the
	// record.
	Responses *pulled.SignatureResponses `json:"responses,omitempty"`

	size int // bytes of signature data found so far
}

func newSignatureRecord() signatureRecord {
	return signatureRecord{ByManifest: map[digest.Digest][]cosign.Signature{}}
}

// all returns the record's signatures, sorted and without duplicates.
func (a signatureRecord) all() []cosign.Signature {
	all, seen := []cosign.Signature{}, map[string]bool{}
	for _, more := range a.ByManifest {
		for _, s := range more {
			if key := string(s.Signature) + string(s.Payload); !seen[key] {
				seen[key] = true
				all = append(all, s)
			}
		}
	}
	slices.SortFunc(all, func(a, b cosign.Signature) int { return bytes.Compare(a.Signature, b.Signature) })
	return all
}

// loadRecord returns the cached signatures of ref. A missing or corrupt record is returned as empty, so that the
// registry is queried again.
func (s *Finder) loadRecord(ref upstream.Ref) signatureRecord {
	a := newSignatureRecord()
	err := s.deps.Store.Upstream().View(func(tx kv.Txn) error {
		b, err := tx.Get(signatureKey + ref.String())
		if err == nil {
			a, err = decodeSignatureRecord(b)
		}
		return err
	})
	if err != nil {
		return newSignatureRecord()
	}
	return a
}

// decodeSignatureRecord decodes and validates a gzipped JSON signatureRecord.
func decodeSignatureRecord(b []byte) (signatureRecord, error) {
	a := newSignatureRecord()
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return a, err
	}
	text, err := io.ReadAll(io.LimitReader(z, 2*maxSignatureBytes))
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(text, &a); err != nil {
		return a, err
	}
	for d := range a.ByManifest {
		if err := image.CheckDigest(d); err != nil {
			return a, err
		}
	}
	if a.ByManifest == nil {
		return a, errors.New("a record without signatures")
	}
	return a, nil
}

// mergeRecord caches a, the signatures that a search found for image ref. If the search was incomplete, it also keeps
// last, the signatures cached before.
func (s *Finder) mergeRecord(ref upstream.Ref, last, a signatureRecord) {
	if a.Checked.IsZero() {
		a = signatureRecord{Checked: last.Checked, ByManifest: maps.Clone(a.ByManifest), Public: last.Public}
		a.Responses = last.Responses
		for d, all := range last.ByManifest {
			a.ByManifest[d] = all
		}
	}
	err := s.putRecord(ref, a)
	if errors.Is(err, image.ErrTooLarge) { // the rules need only the signatures
		a.Responses = nil
		err = s.putRecord(ref, a)
	}
	if err != nil {
		s.log.Warn("cannot cache an image's signatures", "ref", ref, "err", err)
	}
}

func (s *Finder) putRecord(ref upstream.Ref, a signatureRecord) error {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if err := errors.Join(json.NewEncoder(z).Encode(a), z.Close()); err != nil {
		return fmt.Errorf("encoding a cache record: %w", err)
	}
	if b.Len() > maxSignatureRecordSize {
		return fmt.Errorf("%w: %d bytes", image.ErrTooLarge, b.Len())
	}
	written := s.recordsWritten.Add(1)
	isEvictionDue := written%writesPerEviction == 1
	return s.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		if isEvictionDue {
			if err := evictSignatureRecords(tx); err != nil {
				return err
			}
		}
		return tx.Set(signatureKey+ref.String(), b.Bytes())
	})
}

// evictSignatureRecords deletes every 16th record of the images that are not cached, if there are too many. A cached
// image needs its signatures in an outage.
func evictSignatureRecords(tx kv.Txn) error {
	var all []string
	for key := range kv.Keys(tx, signatureKey, "") {
		all = append(all, strings.Clone(key))
	}
	if err := tx.Err(); err != nil || len(all) < maxSignatureRecords {
		return err
	}
	digestOf := func(key string) string { return key[strings.LastIndexByte(key, '@')+1:] }
	isCached := map[string]bool{}
	for key := range kv.Keys(tx, pulled.ImageKey, "") {
		isCached[strings.Clone(digestOf(key))] = true
	}
	all = slices.DeleteFunc(all, func(key string) bool { return isCached[digestOf(key)] })
	if err := tx.Err(); err != nil || len(all) < maxSignatureRecords {
		return err
	}
	for i := 0; i < len(all); i += 16 {
		if err := tx.Delete(signatureKey + all[i]); err != nil {
			return err
		}
	}
	return nil
}
