package journal

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	saltSize = 16
	// maxEntry is more than an event has whose strings are cut to runs.MaxText.
	maxEntry = 64 << 10

	headSize    = 4
	batchBegins = 1 << 31
)

// encodeRecords gives the records of events, each with its hash; none says yet that a batch
// begins with it.
func encodeRecords(events []runs.Event) ([]record, error) {
	salts := make([]byte, saltSize*len(events))
	_, _ = rand.Read(salts) // it never fails
	out := make([]record, len(events))
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	for i, e := range events {
		buf.Reset()
		buf.Write(salts[i*saltSize : (i+1)*saltSize])
		if err := enc.Encode(e); err != nil {
			return nil, fmt.Errorf("encoding an event: %w", err)
		}
		if buf.Len() > maxEntry {
			truncateEvent(&e)
			buf.Truncate(saltSize)
			if err := enc.Encode(e); err != nil {
				return nil, fmt.Errorf("encoding an event: %w", err)
			}
		}
		leaf := bytes.Clone(buf.Bytes()[:buf.Len()-1]) // Encode ends the line
		out[i] = record{leaf: leaf, hash: tlog.RecordHash(leaf), at: e.At.UnixMilli(), gap: e.Kind == runs.Watch && e.Action == runs.Gap}
	}
	return out, nil
}

// truncateEvent bounds the strings of an event whose maker did not.
func truncateEvent(e *runs.Event) {
	for _, s := range []*string{
		(*string)(&e.Kind), &e.Action, &e.ID, &e.Name, &e.Image, &e.Config, &e.Digest, (*string)(&e.Class), &e.Program, &e.Health, &e.Why,
	} {
		if len(*s) > runs.MaxText {
			*s = strings.ToValidUTF8((*s)[:runs.MaxText], "")
		}
	}
}

// DecodeEntry reads the event of an entry.
func DecodeEntry(leaf []byte) (runs.Event, error) {
	var e runs.Event
	if len(leaf) <= saltSize || len(leaf) > maxEntry || leaf[saltSize] == 0 {
		return e, fmt.Errorf("%w: %d bytes", errBadEntry, len(leaf))
	}
	if err := json.Unmarshal(leaf[saltSize:], &e); err != nil {
		return e, fmt.Errorf("%w: %w", errBadEntry, err)
	}
	return e, nil
}

// record is an entry as it lies in a file.
type record struct {
	leaf        []byte
	hash        tlog.Hash
	at          int64 // milliseconds since 1970, cut; not there when it was read
	startsBatch bool  // a batch
	gap         bool  // it says that something was not seen; not there when it was read
}

func (r record) size() int { return headSize + len(r.leaf) + tlog.HashSize }

// isIntact reports whether the entry is the one that was written.
func (r record) isIntact() bool {
	if r.isSealed() {
		return binary.BigEndian.Uint32(r.leaf[12:]) == r.checksum()
	}
	return tlog.RecordHash(r.leaf) == r.hash
}

func (r record) appendTo(b []byte) []byte {
	head := uint32(len(r.leaf))
	if r.startsBatch {
		head |= batchBegins
	}
	b = binary.BigEndian.AppendUint32(b, head)
	b = append(b, r.leaf...)
	return append(b, r.hash[:]...)
}

// nextRecord reads the record that b begins with, and shares memory with it. False: there is
// no whole one.
func nextRecord(b []byte) (record, bool) {
	if len(b) < headSize {
		return record{}, false
	}
	head := binary.BigEndian.Uint32(b)
	n := int(head &^ batchBegins)
	if n <= saltSize || n > maxEntry || len(b) < headSize+n+tlog.HashSize {
		return record{}, false
	}
	b = b[headSize:]
	return record{leaf: b[:n:n], hash: tlog.Hash(b[n : n+tlog.HashSize]), startsBatch: head&batchBegins != 0}, true
}
