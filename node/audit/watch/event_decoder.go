package watch

import (
	"errors"
	"hash/maphash"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// maxLine is the maximum size of an event, in bytes. Labels can make events very large.
const maxLine = 64 << 20

// engineEvent is a decoded Engine event, without labels and command arguments. Attributes that a label could override
// are in attrs, and are trusted only if the container has no such label.
type engineEvent struct {
	at          int64 // time of the event in Unix nanoseconds, by the Docker Engine's clock
	kind        string
	action      string // the event's action up to the first colon, such as "exec_start"
	id          string
	name        string
	image       string
	program     string // base name of an exec's program
	command     uint64 // hash of an exec's action, including its command line
	health      string
	containerID string // for a network event, the ID of the container that joined or left

	attrs    untrustedAttrs
	replayed bool // the event was replayed from Docker's history, not received live
}

// untrustedAttrs are attributes that the Engine sets for some actions. A container label of the same name overrides
// them in every event.
type untrustedAttrs struct {
	exit, signal string
	exec         uint64 // hash of the exec ID; 0: none
	has          attributes
}

// attributes is a bit set of event attribute names.
type attributes uint8

const (
	exitAttribute attributes = 1 << iota
	signalAttribute
	execAttribute
)

// engineAttributes returns the attributes that the Engine itself sets for an action. Any others in the event are
// labels.
func engineAttributes(action string) attributes {
	switch action {
	case "die", "died":
		return exitAttribute
	case "kill":
		return signalAttribute
	case "exec_create", "exec_start", "exec_detach", "exec":
		return execAttribute
	case "exec_die", "exec_died":
		return execAttribute | exitAttribute
	}
	return 0
}

func (s *engineEvent) time() time.Time { return time.Unix(0, s.at).UTC() }

// size returns an upper estimate of the event's memory use, in bytes.
func (s *engineEvent) size() int {
	return 320 + len(s.kind) + len(s.action) + len(s.id) + len(s.name) + len(s.image) + len(s.program) + len(s.health) +
		len(s.containerID) + len(s.attrs.exit) + len(s.attrs.signal)
}

// eventDecoder reads the stream of GET /events: a JSON document a line.
type eventDecoder struct {
	*scanner
	sum maphash.Hash
}

func newEventDecoder(r io.Reader, seed maphash.Seed) *eventDecoder {
	h := &eventDecoder{scanner: newScanner(r, 0)}
	h.lines = true
	h.sum.SetSeed(seed)
	return h
}

// decode reads the next event. After errMalformed or errTooLong, it has skipped the line and can be called again.
// Other errors come from the stream.
func (h *eventDecoder) decode() (*engineEvent, error) {
	for {
		if err := h.fill(); err != nil {
			return nil, err
		}
		if c := h.buf[h.pos]; c != '\n' && c != '\r' && c != ' ' {
			break
		}
		h.pos++
	}
	h.left, h.depth = maxLine, 0
	s, err := h.event()
	if errors.Is(err, errMalformed) || errors.Is(err, errTooLong) {
		if err := h.skipLine(); err != nil {
			return nil, err
		}
	}
	return s, err
}

func (h *eventDecoder) event() (*engineEvent, error) {
	var s engineEvent
	var seconds int64
	err := h.object(func(key []byte) (err error) {
		switch string(key) {
		case "Type":
			s.kind, err = h.stringValue(runs.MaxText)
		case "Action":
			err = h.action(&s)
		case "Actor":
			err = h.actor(&s)
		case "HealthStatus": // podman's
			s.health, err = h.stringValue(runs.MaxText)
		case "time":
			seconds, err = h.number()
		case "timeNano":
			s.at, err = h.number()
		default:
			err = h.skipValue()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if s.at == 0 && seconds < 1<<33 {
		s.at = seconds * int64(time.Second)
	}
	if s.at <= 0 || s.kind == "" || s.action == "" {
		return nil, errMalformed
	}
	return &s, nil
}

// action parses the Action field. Of an exec's command line, it keeps only the program's base name and a hash.
func (h *eventDecoder) action(s *engineEvent) error {
	h.sum.Reset()
	var room [2 * runs.MaxText]byte
	b, err := h.text(room[:0], len(room), &h.sum)
	if err != nil {
		return err
	}
	action, rest, _ := strings.Cut(string(b), ": ")
	s.action = strings.Clone(clean(action, runs.MaxText)) // Clone drops the arguments from memory
	switch s.action {
	case "exec_create", "exec_start":
		s.command, s.program = h.sum.Sum64(), programOf(rest)
	case "health_status":
		s.health = clean(rest, runs.MaxText)
	}
	return nil
}

// programOf is the file name of the program that a command line begins with.
func programOf(line string) string {
	path, _, _ := strings.Cut(line, " ")
	return strings.Clone(clean(path[strings.LastIndexAny(path, `/\`)+1:], runs.MaxText))
}

func (h *eventDecoder) actor(s *engineEvent) error {
	return h.object(func(key []byte) (err error) {
		switch string(key) {
		case "ID":
			s.id, err = h.stringValue(runs.MaxText)
		case "Attributes":
			err = h.object(func(key []byte) error { return h.attribute(s, string(key)) })
		default:
			err = h.skipValue()
		}
		return err
	})
}

func (h *eventDecoder) attribute(s *engineEvent, key string) (err error) {
	c := &s.attrs
	switch key {
	case "name":
		s.name, err = h.stringValue(runs.MaxText)
	case "image":
		s.image, err = h.stringValue(runs.MaxText)
	case "container":
		s.containerID, err = h.stringValue(runs.MaxText)
	case "exitCode":
		c.has |= exitAttribute
		c.exit, err = h.stringValue(maxNumber)
	case "signal":
		c.has |= signalAttribute
		c.signal, err = h.stringValue(maxNumber)
	case "execID":
		c.has |= execAttribute
		var id string
		if id, err = h.stringValue(runs.MaxText); id != "" {
			h.sum.Reset()
			_, _ = h.sum.WriteString(id)
			c.exec = max(h.sum.Sum64(), 1)
		}
	default:
		err = h.skipValue()
	}
	return err
}

// exitCode parses the event's exitCode attribute, and reports whether it is a valid number. A container label with the
// same name may have overwritten the attribute.
func (c untrustedAttrs) exitCode() (int, bool) {
	n, err := strconv.ParseUint(c.exit, 10, 32)
	return int(n), err == nil
}
