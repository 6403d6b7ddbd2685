package access

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
)

// An originLog is the path of a file with the origins that are not in the database yet. Appends are not synced, so the
// file survives a crash of the process, but a power cut may lose any part of it. Each line ends with its CRC-32:
//
//	sha256:…	partial	registry public quay.io/org/app	5c1e90aa
//	sha256:…	stored	registry public quay.io/org/app	0b77d3f1
//
// The line of an origin that is no old mark is repeated with checkedSuffix. Earlier versions skip that repetition.
type originLog string

const checkedSuffix = "\tchecked"

// A logEntry is one line of an originLog. It gives the origin of a blob whose download has begun, or is complete.
type logEntry struct {
	digest   digest.Digest
	isStored bool
	origin   Origin
}

func (e logEntry) line() string {
	state := "partial"
	if e.isStored {
		state = "stored"
	}
	text := fmt.Sprintf("%s\t%s\t%s", e.digest, state, e.origin)
	return fmt.Sprintf("%s\t%08x", text, crc32.ChecksumIEEE([]byte(text)))
}

// parseLog parses the text of a file of unsaved origins (an originLog), and returns its intact entries.
func parseLog(text string) (entries []logEntry) {
	for line := range strings.SplitSeq(text, "\n") {
		if last := len(entries) - 1; last >= 0 && line == entries[last].line()+checkedSuffix {
			entries[last].origin.Check = NoCheck
		}
		fields := strings.Split(line, "\t")
		if len(fields) != 4 {
			continue
		}
		e := logEntry{digest.Digest(fields[0]), fields[1] == "stored", ParseOrigin(fields[2]).FromEarlierVersion()}
		if e.line() == line {
			entries = append(entries, e)
		}
	}
	return entries
}

func (l originLog) append(e logEntry) error {
	f, err := os.OpenFile(string(l), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	text := "\n" + e.line() + "\n" // the last line may be torn
	if e.origin.IsChecked() {
		text += e.line() + checkedSuffix + "\n"
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

func (l originLog) sync() error {
	f, err := os.OpenFile(string(l), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), durable.SyncDir(filepath.Dir(string(l))))
}

// remove durably deletes the file of unsaved origins.
func (l originLog) remove() error {
	if err := os.Remove(string(l)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return durable.SyncDir(filepath.Dir(string(l)))
}
