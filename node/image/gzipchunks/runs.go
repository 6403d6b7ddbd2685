package gzipchunks

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/dockchains/dockchain/node/image/chunks"
)

// PackRuns encodes the distances between all starts and ends as uvarints. A gzip layer can lack 100,000 ranges.
func PackRuns(runs []chunks.Run) (b []byte) {
	var at int64
	for _, r := range runs {
		b, at = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.From-at)), uint64(r.To-r.From)), r.To
	}
	return b
}

// UnpackRuns is the inverse of [PackRuns], for a layer of that size.
func UnpackRuns(b []byte, size int64) (runs []chunks.Run, _ error) {
	for r, at := bytes.NewReader(b), int64(0); r.Len() > 0; at = runs[len(runs)-1].To {
		gap, gapErr := binary.ReadUvarint(r)
		length, err := binary.ReadUvarint(r)
		if left := uint64(size - at); gapErr != nil || err != nil || gap > left || length == 0 || length > left-gap {
			return nil, errors.New("a range is outside of its layer")
		}
		runs = append(runs, chunks.Run{From: at + int64(gap), To: at + int64(gap+length)})
	}
	return runs, nil
}
