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
	// maxEntry is the maximum entry size in bytes. Any event fits once its strings are truncated to runs.MaxText.
	maxEntry = 64 << 10

	headSize    = 4
	batchBegins = 1 << 31
)

// encodeRecords converts events to salted, hashed records. The caller must set startsBatch on the first record of each
// disk write.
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
		leaf := bytes.Clone(buf.Bytes()[:buf.Len()-1]) // drop the encoder's trailing newline
		out[i] = record{leaf: leaf, hash: tlog.RecordHash(leaf), at: e.At.UnixMilli(), gap: e.Kind == runs.Watch && e.Action == runs.Gap}
	}
	return out, nil
}

// truncateEvent truncates each string in e to runs.MaxText bytes.
func truncateEvent(e *runs.Event) {
	for _, s := range []*string{
		(*string)(&e.Kind), &e.Action, &e.ID, &e.Name, &e.Image, &e.Config, &e.Digest, (*string)(&e.Class), &e.Program, &e.Health, &e.Why,
	} {
		if len(*s) > runs.MaxText {
			*s = strings.ToValidUTF8((*s)[:runs.MaxText], "")
		}
	}
}

// DecodeEntry parses the event in a raw journal entry.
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

// record is a journal entry in its on-disk form.
type record struct {
	leaf        []byte
	hash        tlog.Hash
	at          int64 // event time in Unix milliseconds; unset when the record is parsed from disk
	startsBatch bool  // whether this is the first of the records that were written and synced together
	gap         bool  // whether the entry reports missed container events; unset when parsed from disk
}

func (r record) size() int { return headSize + len(r.leaf) + tlog.HashSize }

// isIntact reports whether the entry matches its stored hash or, if it is encrypted, its checksum.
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

// nextRecord parses the record at the start of b, sharing its memory. It returns false if b has no complete record.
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
