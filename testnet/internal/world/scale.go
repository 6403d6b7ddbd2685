package world

import (
	"net/http"
	"slices"
)

// scaledRecordSize limits the TLS records of a scaled registry. One of 16 KiB would stand for megabytes that arrive
// at once, after a long silence.
const scaledRecordSize = 1500

// ScaleDown lets one byte stand for n, so that nodes split small layers. It divides the sizes and rates of the nodes'
// download policy, and the TCP buffers of registries. Call it before you add members or registries.
func (w *World) ScaleDown(n int64) {
	w.scale = n
	w.Registry.Host.ShrinkBuffers(int(n))
}

// A smallRecordWriter sends a response in pieces of scaledRecordSize.
type smallRecordWriter struct{ http.ResponseWriter }

func (w smallRecordWriter) Write(b []byte) (total int, err error) {
	for piece := range slices.Chunk(b, scaledRecordSize) {
		n, err := w.ResponseWriter.Write(piece)
		total += n
		if err != nil {
			return total, err
		}
		if err := http.NewResponseController(w.ResponseWriter).Flush(); err != nil {
			return total, err
		}
	}
	return total, nil
}
