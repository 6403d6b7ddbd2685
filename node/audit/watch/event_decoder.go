package watch

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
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

var (
	errMalformed = errors.New("malformed JSON from the Engine")
	errTooLong   = errors.New("the event is too long")
)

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

// eventJSON holds the relevant fields of an event as the Engine sends it.
type eventJSON struct {
	Type   string
	Action string
	Actor  struct {
		ID         string
		Attributes map[string]string // a map, because a struct's field "name" would also match the label "Name"
	}
	HealthStatus string // podman's
	Time         int64
	TimeNano     int64
}

// eventDecoder reads the stream of GET /events: a JSON document a line.
type eventDecoder struct {
	lines *bufio.Reader
	seed  maphash.Seed
}

func newEventDecoder(r io.Reader, seed maphash.Seed) *eventDecoder {
	return &eventDecoder{lines: bufio.NewReaderSize(r, 32<<10), seed: seed}
}

// decode reads the next event. After errMalformed or errTooLong, it has skipped the line and can be called again.
// Other errors come from the stream.
func (h *eventDecoder) decode() (*engineEvent, error) {
	line, err := h.nextLine()
	if err != nil {
		return nil, err
	}
	var e eventJSON
	if err := ignoreWrongTypes(json.Unmarshal(line, &e)); err != nil {
		return nil, errMalformed
	}
	s := e.event(h.seed)
	if s.at <= 0 || s.kind == "" || s.action == "" {
		return nil, errMalformed
	}
	return s, nil
}

// nextLine returns the next line that is not blank. It skips a line of more than maxLine bytes, and returns errTooLong.
func (h *eventDecoder) nextLine() ([]byte, error) {
	var line []byte
	for {
		part, err := h.lines.ReadSlice('\n')
		if len(line) <= maxLine {
			line = append(line, part...)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case err != nil:
			return nil, err
		case len(line) > maxLine:
			return nil, errTooLong
		case len(bytes.TrimSpace(line)) > 0:
			return line, nil
		}
	}
}

// event drops the labels of e. Of an exec's command line, it keeps only the program's base name and a hash.
func (e *eventJSON) event(seed maphash.Seed) *engineEvent {
	action, detail, _ := strings.Cut(e.Action, ": ")
	attrs := e.Actor.Attributes
	s := &engineEvent{
		at:          e.TimeNano,
		kind:        clip(e.Type),
		action:      clip(action),
		id:          clip(e.Actor.ID),
		name:        clip(attrs["name"]),
		image:       clip(attrs["image"]),
		health:      clip(e.HealthStatus),
		containerID: clip(attrs["container"]),
		attrs: untrustedAttrs{
			exit:   clip(attrs["exitCode"]),
			signal: clip(attrs["signal"]),
			has:    attributesIn(attrs),
		},
	}
	if s.at == 0 && e.Time < 1<<33 {
		s.at = e.Time * int64(time.Second)
	}
	if id := attrs["execID"]; id != "" {
		s.attrs.exec = max(maphash.String(seed, id), 1)
	}
	switch action {
	case "exec_create", "exec_start":
		s.command = maphash.String(seed, e.Action)
		s.program = programOf(detail)
	case "health_status":
		s.health = cmp.Or(s.health, clip(detail))
	}
	return s
}

// attributesIn returns the untrusted attributes that are among the keys of an event's attributes, or of labels.
func attributesIn(m map[string]string) (found attributes) {
	if _, ok := m["exitCode"]; ok {
		found |= exitAttribute
	}
	if _, ok := m["signal"]; ok {
		found |= signalAttribute
	}
	if _, ok := m["execID"]; ok {
		found |= execAttribute
	}
	return found
}

// programOf is the file name of the program that a command line begins with.
func programOf(line string) string {
	path, _, _ := strings.Cut(line, " ")
	return clip(path[strings.LastIndexAny(path, `/\`)+1:])
}

// clip truncates valid UTF-8 to runs.MaxText bytes. It returns a copy, so that the rest does not stay in memory.
func clip(text string) string {
	return strings.Clone(strings.ToValidUTF8(text[:min(len(text), runs.MaxText)], ""))
}

// exitCode parses the event's exitCode attribute, and reports whether it is a valid number. A container label with the
// same name may have overwritten the attribute.
func (c untrustedAttrs) exitCode() (int, bool) {
	n, err := strconv.ParseUint(c.exit, 10, 32)
	return int(n), err == nil
}
