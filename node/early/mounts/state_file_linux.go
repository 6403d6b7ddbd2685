package mounts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// minJournalSize is how many bytes a journal may have, even if state.json is smaller.
const minJournalSize = 64 << 10

// A stateFile saves the node's layers and the complete ones, which have different locks.
//
// state.json is a list of layers. Changes go to a journal, so that their cost does not depend on the number of layers.
// Its first line is the digest of the state.json that it continues. Each further line is a JSON object of layers by ID,
// with null for a removed one. The journal is merged into state.json when it outgrows that file.
type stateFile struct {
	dir string

	mu                sync.Mutex
	planned, complete records
	journalSpace      int                      // bytes until the next merge; negative if the journal is not usable
	owners            [layerindex.Slots]string // the layer that last got each slot
	lastSlot          int
}

// records are encoded layers, by ID.
type records map[string]json.RawMessage

func statePath(dir string) string   { return filepath.Join(dir, "state.json") }
func journalPath(dir string) string { return filepath.Join(dir, "state.log") }

func journalHeader(state []byte) []byte { return []byte(digest.FromBytes(state) + "\n") }

// openState returns the saved layers by ID.
func openState(dir string) (f *stateFile, planned, complete map[string]*layer, _ error) {
	all, err := loadState(dir)
	if err != nil {
		return nil, nil, nil, err
	}
	f = &stateFile{dir: dir, planned: records{}, complete: records{}, journalSpace: -1}
	planned, complete = map[string]*layer{}, map[string]*layer{}
	for id, l := range all {
		f.owners[l.Slot], f.lastSlot = id, max(f.lastSlot, l.Slot)
		b, err := json.Marshal(l)
		switch {
		case err != nil:
			return nil, nil, nil, err
		case l.isComplete():
			f.complete[id], complete[id] = b, l
		default:
			f.planned[id], planned[id] = b, l
		}
	}
	return f, planned, complete, nil
}

// assignSlot gives l a slot that no saved layer has, unless it has one. There are twice as many slots as layers. They are
// used in turn, because running containers may still have a removed layer, and a new one may not be saved yet.
func (f *stateFile) assignSlot(l *layer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for tries := 0; l.Slot == 0 && tries < layerindex.Slots; tries++ {
		f.lastSlot = f.lastSlot%(layerindex.Slots-1) + 1
		if id := f.owners[f.lastSlot]; f.planned[id] == nil && f.complete[id] == nil {
			l.Slot, f.owners[f.lastSlot] = f.lastSlot, l.ID
		}
	}
}

// savePlanned replaces all of the node's layers.
func (f *stateFile) savePlanned(all []*layer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	layers := map[string]*layer{}
	for id := range f.planned {
		layers[id] = nil
	}
	for _, l := range all {
		layers[l.ID] = l
	}
	return f.save(f.planned, layers)
}

// saveComplete saves some complete layers, and removes those that are nil.
func (f *stateFile) saveComplete(layers map[string]*layer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.save(f.complete, layers)
}

// save applies layers to part, and makes that durable. If the write fails, the next one makes up for it.
func (f *stateFile) save(part records, layers map[string]*layer) error {
	changes := records{}
	for id, l := range layers {
		b, err := json.Marshal(l)
		switch {
		case err != nil:
			f.journalSpace = -1
			return err
		case l == nil:
			changes[id] = b
			delete(part, id)
		case !bytes.Equal(part[id], b):
			changes[id], part[id] = b, b
		}
	}
	if len(changes) == 0 && f.journalSpace >= 0 {
		return nil
	}
	line, _ := json.Marshal(changes) // they are valid JSON
	f.journalSpace -= len(line)
	if f.journalSpace < 0 {
		return f.merge()
	}
	err := appendLine(journalPath(f.dir), line)
	if err != nil {
		f.journalSpace = -1
	}
	return err
}

func appendLine(path string, line []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(append(line, '\n'))
	return errors.Join(err, durable.Sync(f), f.Close())
}

// merge writes all layers to state.json, and begins a new journal.
func (f *stateFile) merge() error {
	f.journalSpace = -1
	all := slices.AppendSeq(slices.Collect(maps.Values(f.planned)), maps.Values(f.complete))
	state, _ := json.Marshal(all) // they are valid JSON
	if err := durable.Write(statePath(f.dir), state, 0o600); err != nil {
		return err
	}
	if err := durable.Write(journalPath(f.dir), journalHeader(state), 0o600); err != nil {
		return err
	}
	f.journalSpace = max(len(state), minJournalSize)
	return nil
}

// loadState returns the saved layers by ID. The service may be running.
func loadState(dir string) (map[string]*layer, error) {
	journal, err := os.ReadFile(journalPath(dir)) // first, so that a merge in between loses nothing
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	state, err := os.ReadFile(statePath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		state, err = []byte("[]"), nil
	}
	if err != nil {
		return nil, err
	}
	changes, hasJournal := bytes.CutPrefix(journal, journalHeader(state))
	if !hasJournal {
		changes = nil
	}
	all, err := decodeState(state, changes)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", statePath(dir), err)
	}
	return all, nil
}

// decodeState decodes state.json, and applies the lines of a journal.
func decodeState(state, changes []byte) (map[string]*layer, error) {
	var list []*layer
	if err := json.Unmarshal(state, &list); err != nil {
		return nil, err
	}
	all := map[string]*layer{}
	for _, l := range list {
		if l == nil {
			return nil, errors.New("a layer is null")
		}
		all[l.ID] = l
	}
	lines := slices.Collect(bytes.Lines(changes))
	for i, line := range lines {
		var changed map[string]*layer
		switch err := json.Unmarshal(line, &changed); {
		case err == nil:
			maps.Copy(all, changed)
		case i < len(lines)-1: // a crash can tear only the last line
			return nil, fmt.Errorf("line %d of its journal: %w", i+2, err)
		}
	}
	maps.DeleteFunc(all, func(_ string, l *layer) bool { return l == nil })
	for id, l := range all {
		l.ID = id
		if l.Slot < 0 || l.Slot >= layerindex.Slots {
			l.Slot = 0
		}
		if err := checkMount(l.Mount); err != nil {
			return nil, err
		}
	}
	return all, nil
}
