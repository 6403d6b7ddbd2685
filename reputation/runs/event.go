// Package runs defines container events and exit classes, and scores images by how reliably they ran. It does no I/O:
// other packages watch the Docker Engine, store events and collect reports.
package runs

import "time"

// Event is a Docker event as recorded in a machine's journal. It never contains labels, environment or arguments.
// Strings come from the Engine and are valid UTF-8 of at most 512 bytes.
type Event struct {
	At     time.Time `json:"at"`           // time of the event on Docker's clock, in UTC, to the nanosecond
	Kind   Kind      `json:"kind"`         //
	Action string    `json:"action"`       // Docker's name for what happened, such as "start", "die" or "pull"
	ID     string    `json:"id,omitempty"` // id of the container or image
	// Name is the name of the container, or the reference that was pulled, tagged or pushed.
	Name       string `json:"name,omitempty"`
	Image      string `json:"image,omitempty"`      // the reference from which a container was made
	Config     string `json:"config,omitempty"`     // digest of the image's configuration
	Digest     string `json:"digest,omitempty"`     // digest of the image's manifest or index, if Docker knows it
	Exit       *int   `json:"exit,omitempty"`       // exit code of a container, if it is known, or of a program in it
	Class      Class  `json:"class,omitempty"`      // how a container ended
	Privileged bool   `json:"privileged,omitempty"` // the container runs in privileged mode
	// Program is the file name, without arguments, of a command run with docker exec.
	Program string `json:"program,omitempty"`
	Health  string `json:"health,omitempty"` // a changed result of the health check: healthy or unhealthy
	// Since is the start of a gap in the journal, which lasts until At.
	Since *time.Time `json:"since,omitempty"`
	Why   string     `json:"why,omitempty"` // the reason for a gap, or the former name of a renamed container
}

// MaxText bounds each string of an event in bytes.
const MaxText = 512

// Kind is the type of object that an event concerns.
type Kind string

// Values of Kind, which say what a recorded Docker event is about.
const (
	Container Kind = "container"
	Image     Kind = "image"
	Watch     Kind = "watch" // about the recording of Docker events itself, such as a period that was missed
)

// Values of Event.Action.
//
// Containers have Create, Start, Die, OOM, Kill, Signal, Stop, Pause, Unpause, Restart, Rename, Destroy, Exec,
// ExecDie, Health and StartFailed, which is inferred rather than reported by the Engine. Kill is a terminating signal,
// and Signal is any other.
//
// Images have Pull, Push, Tag, Untag, Delete, Load and Import.
//
// The watcher has Gap, Seen and Found. Seen marks how far events were read, at shutdown or after a long quiet period.
// Found lists each container when watching starts or resumes, with its state in Why: created, running, paused, exited,
// or gone if it has disappeared.
const (
	Create      = "create"
	Start       = "start"
	StartFailed = "start-failed"
	Die         = "die"
	OOM         = "oom"
	Kill        = "kill"
	Signal      = "signal"
	Stop        = "stop"
	Pause       = "pause"
	Unpause     = "unpause"
	Restart     = "restart"
	Rename      = "rename"
	Destroy     = "destroy"
	Exec        = "exec"
	ExecDie     = "exec_die"
	Health      = "health"
	Pull        = "pull"
	Push        = "push"
	Tag         = "tag"
	Untag       = "untag"
	Delete      = "delete"
	Load        = "load"
	Import      = "import"
	Gap         = "gap"
	Found       = "found"
	Seen        = "seen"
)

// WasCalled precedes the container's former name in the Why field of a Rename event.
const WasCalled = "was called "

// Class is how a container ended.
type Class string

// How containers end.
const (
	Clean       Class = "clean"
	ChildOOM    Class = "clean, a child ran out of memory"
	Stopped     Class = "stopped" // stopped on purpose; neither good nor bad
	Failed      Class = "failed"
	Crash       Class = "crash"
	OutOfMemory Class = "out of memory"
	Abnormal    Class = "abnormal" // the host killed the container, or it killed itself; the two look the same
	NotStarted  Class = "start failure"
	Unknown     Class = "unknown" // the exit status is not known
)

// IsBad reports whether this kind of exit counts against the image.
func (c Class) IsBad() bool {
	switch c {
	case Failed, Crash, OutOfMemory, Abnormal, NotStarted:
		return true
	}
	return false
}
