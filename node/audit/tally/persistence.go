package tally

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/reputation/runs"
)

const fileVersion = 1

// errBadFile means that the saved statistics are corrupt or outdated.
var errBadFile = errors.New("cannot read the counts")

type fileHead struct {
	Version int    `json:"version"`
	Journal uint64 `json:"journal"`
	Next    uint64 `json:"next"`
	Today   day    `json:"today"`
}

// fileLine is a line of the saved statistics. It describes either an image or a running container.
type fileLine struct {
	Image   string             `json:"image,omitempty"`
	Config  string             `json:"config,omitempty"`
	Digest  string             `json:"digest,omitempty"`
	Name    string             `json:"name,omitempty"`
	Aliases []string           `json:"aliases,omitempty"`
	Ran     daySet             `json:"ran,omitzero"`
	Bad     daySet             `json:"bad,omitzero"`
	Ends    map[runs.Class]int `json:"ends,omitempty"`
	Last    day                `json:"last,omitempty"`

	Container string `json:"container,omitempty"`
	Of        string `json:"of,omitempty"`
	Since     day    `json:"since,omitempty"`
	Ref       string `json:"ref,omitempty"`
}

// save writes the statistics to t.file atomically.
func (t *Tally) save() error {
	if t.number == 0 {
		return nil // the journal is still empty
	}
	f, err := os.CreateTemp(filepath.Dir(t.file), ".tally-*")
	if err != nil {
		return err
	}
	err = errors.Join(t.write(f), f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), t.file)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}

func (t *Tally) write(to io.Writer) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	w := bufio.NewWriter(to)
	enc := json.NewEncoder(w)
	if err := enc.Encode(fileHead{fileVersion, t.number, t.next, t.today}); err != nil {
		return err
	}
	for _, i := range t.list {
		line := fileLine{
			Image: i.id, Config: i.config, Digest: i.digest, Name: i.name, Aliases: i.aliases,
			Ran: i.ran, Bad: i.bad, Ends: i.ends, Last: i.last,
		}
		if err := enc.Encode(line); err != nil {
			return err
		}
	}
	for id, r := range t.running {
		if err := enc.Encode(fileLine{Container: id, Of: r.imageKey, Since: r.seen, Name: r.name, Ref: r.ref}); err != nil {
			return err
		}
	}
	return w.Flush()
}

// load reads what save wrote.
func (t *Tally) load() error {
	f, err := os.Open(t.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return t.read(bufio.NewReader(f))
}

func (t *Tally) read(from io.Reader) error {
	dec := json.NewDecoder(from)
	var head fileHead
	if err := dec.Decode(&head); err != nil {
		return fmt.Errorf("%w: %w", errBadFile, err)
	}
	if head.Version != fileVersion || head.Journal == 0 || head.Today > dayOf(t.now())+maxClockLead {
		return fmt.Errorf("%w: version %d, of %s", errBadFile, head.Version, head.Today.start())
	}
	if head.Next > t.journal.Size() && head.Journal == t.journal.Number() {
		return fmt.Errorf("%w: the journal has lost entries since", errBadFile)
	}
	for {
		var l fileLine
		err := dec.Decode(&l)
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = t.loadLine(&l)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", errBadFile, err)
		}
	}
	t.mergeDuplicates()
	t.number, t.next, t.today = head.Journal, head.Next, head.Today
	return nil
}

func (t *Tally) loadLine(l *fileLine) error {
	switch {
	case l.Image != "" && l.Container == "" && len(t.images) < maxImages && t.images[l.Image] == nil:
		i := &image{id: l.Image, config: l.Config, digest: l.Digest, name: l.Name, ran: l.Ran, bad: l.Bad, ends: l.Ends, last: l.Last}
		i.aliases = l.Aliases
		t.add(i)
		if i.digest != "" {
			t.indexByDigest(i.digest, i)
		}
	case l.Container != "" && l.Image == "" && len(t.running) < maxRunning:
		t.running[l.Container] = &running{l.Of, l.Since, l.Name, l.Ref}
	default:
		return errors.New("a line is neither an image nor a container, or there are too many, or one appears twice")
	}
	return nil
}
