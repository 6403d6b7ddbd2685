package registrykeeper

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
)

const (
	format = 1
	// entriesPerLayer is the width of a full entry bundle.
	entriesPerLayer = 256
	// maxHeadBytes limits the head, and maxLogBytes all other layers of a log together.
	maxHeadBytes, maxLogBytes = ledger.MaxProved + 1<<10, 32 << 20
)

// head is the last layer of a log.
type head struct {
	Format   int             `json:"format"`
	Proof    json.RawMessage `json:"proof"`
	Uploaded uint64          `json:"uploaded"`
}

// LogContent is a state of an author's log.
type LogContent struct {
	Head   *ledger.Proved // the newest entry
	Leaves func(from, to uint64) ([][]byte, error)
	Extras []byte // nil if there are none
}

// LogImage returns the image of a log, and its full layers of entries, without their data. present has such layers
// from an earlier call, if the registry still has them. They are neither read nor uploaded again.
func LogImage(log LogContent, present []api.KeptBlob) (_ api.KeptImage, full []api.KeptBlob, _ error) {
	size := log.Head.Index + 1
	full = slices.Clone(present)
	var added []api.KeptBlob
	for from := uint64(len(present)) * entriesPerLayer; from < size; from += entriesPerLayer {
		leaves, err := log.Leaves(from, min(from+entriesPerLayer, size))
		if err != nil {
			return api.KeptImage{}, nil, err
		}
		b, err := encodeEntries(leaves)
		if err != nil {
			return api.KeptImage{}, nil, err
		}
		added = append(added, b)
		if len(leaves) == entriesPerLayer {
			full = append(full, api.KeptBlob{Digest: b.Digest, Size: b.Size})
		}
	}
	if log.Extras != nil {
		added = append(added, BlobOf(log.Extras))
	}
	var total int64
	for _, b := range slices.Concat(present, added) {
		total += b.Size
	}
	if total > maxLogBytes {
		return api.KeptImage{}, nil, fmt.Errorf("%w: a registry keeps a log of at most %d bytes", ledger.ErrTooLarge, maxLogBytes)
	}
	encoded, err := json.Marshal(head{Format: format, Proof: log.Head.Encode(), Uploaded: size})
	return newImage(LogTag, present, append(added, BlobOf(encoded))), full, err
}

func encodeEntries(leaves [][]byte) (api.KeptBlob, error) {
	bundle, err := tiles.EncodeBundle(leaves)
	if err != nil {
		return api.KeptBlob{}, err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(bundle)
	err = errors.Join(err, w.Close())
	return BlobOf(packed.Bytes()), err
}
