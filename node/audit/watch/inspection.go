package watch

import (
	"encoding/json"
	"errors"
	"hash/maphash"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxInspection = 64 << 20 // maximum bytes read from one Docker inspect response
	maxDigests    = 32       // repository digests kept per image
	maxNames      = 256      // tags kept per image, and networks per container
)

// inspection holds the relevant fields of GET /containers/ID/json.
type inspection struct {
	status              string
	running, restarting bool
	exit                int
	startFailed         bool // the container could not be started
	started             time.Time
	networks            []string // names of the networks that the container is configured for
	sharesNetwork       bool     // it uses another container's network

	image      string // the Engine's id of the image
	privileged bool
	tty, stdin bool
	stop       int        // number of the signal that stops the container; 0 means SIGTERM
	labels     attributes // event attributes that the container's labels override
	probe      uint64     // hash of the health check's command, to recognize its exec events
}

// matchesExit reports whether i shows the state after the exit at the time end, rather than a later run.
func (i *inspection) matchesExit(end time.Time) bool {
	return i != nil && !i.started.After(end) && (!i.running || i.restarting)
}

// containerJSON holds the relevant fields of GET /containers/ID/json as the Engine sends them.
type containerJSON struct {
	Image string
	State struct {
		Status, Error, StartedAt string
		Running, Restarting      bool
		ExitCode                 int
	}
	HostConfig struct {
		Privileged  bool
		NetworkMode string
	}
	NetworkSettings struct{ Networks map[string]struct{} }
	Config          struct {
		StopSignal     string
		Tty, OpenStdin bool
		Shell          []string
		Healthcheck    struct{ Test []string }
		Labels         map[string]string
	}
}

func readInspection(r io.Reader, seed maphash.Seed) (*inspection, error) {
	var c containerJSON
	err := ignoreWrongTypes(json.NewDecoder(io.LimitReader(r, maxInspection)).Decode(&c))
	started, _ := time.Parse(time.RFC3339Nano, c.State.StartedAt) // zero if invalid
	networks := slices.Sorted(maps.Keys(c.NetworkSettings.Networks))
	return &inspection{
		status:        clip(c.State.Status),
		running:       c.State.Running,
		restarting:    c.State.Restarting,
		exit:          c.State.ExitCode,
		startFailed:   c.State.Error != "", // do not keep the text: it may quote arguments
		started:       started,
		networks:      clipAll(networks, maxNames),
		sharesNetwork: strings.HasPrefix(c.HostConfig.NetworkMode, "container:"),
		image:         clip(c.Image),
		privileged:    c.HostConfig.Privileged,
		tty:           c.Config.Tty,
		stdin:         c.Config.OpenStdin,
		stop:          signalNumber(c.Config.StopSignal),
		labels:        attributesIn(c.Config.Labels),
		probe:         probeSum(c.Config.Healthcheck.Test, c.Config.Shell, seed),
	}, err
}

// ignoreWrongTypes returns err, unless it only says that some fields of a JSON object were left empty. Engines and
// their versions differ in the types of some fields, and the others are still of use.
func ignoreWrongTypes(err error) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		return nil
	}
	return err
}

// clipAll returns up to limit texts, each truncated by clip.
func clipAll(texts []string, limit int) (kept []string) {
	for _, text := range texts[:min(len(texts), limit)] {
		kept = append(kept, clip(text))
	}
	return kept
}

// readArray calls each with the elements of a JSON array, of which it holds only one in memory. null is an empty array.
func readArray[T any](r io.Reader, each func(T)) error {
	dec := json.NewDecoder(r)
	open, err := dec.Token()
	if err != nil || open == nil {
		return err
	}
	if open != json.Delim('[') {
		return errMalformed
	}
	for dec.More() {
		var element T
		if err := ignoreWrongTypes(dec.Decode(&element)); err != nil {
			return err
		}
		each(element)
	}
	_, err = dec.Token() // fails if the array is cut short
	return err
}

// probeSum returns the hash of the "exec_start: COMMAND" action that Docker reports for a container's health check, or
// 0 if there is no check. test is the check's configured command, and shell is the shell for its CMD-SHELL form.
func probeSum(test, shell []string, seed maphash.Seed) uint64 {
	if len(test) < 2 {
		return 0
	}
	words := test[1:]
	switch test[0] {
	case "CMD":
	case "CMD-SHELL":
		if len(shell) == 0 {
			shell = []string{"/bin/sh", "-c"}
		}
		words = append(shell[:len(shell):len(shell)], words...)
	default:
		return 0
	}
	return maphash.String(seed, "exec_start: "+words[0]+" "+strings.Join(words[1:], " "))
}

// imageInfo holds the relevant fields of GET /images/NAME/json.
type imageInfo struct {
	id           string
	inContainerd bool     // Docker uses the containerd image store, so id is a manifest or index digest
	digests      []string // the image's repository digests, each as NAME@DIGEST
	tags         []string // the image's names, each as NAME:TAG
}

// imageJSON holds the relevant fields of an image as the Engine sends them.
type imageJSON struct {
	ID                    string
	RepoTags, RepoDigests []string
	Descriptor            map[string]any
}

func readImageInfo(r io.Reader) (*imageInfo, error) {
	var i imageJSON
	err := ignoreWrongTypes(json.NewDecoder(io.LimitReader(r, maxInspection)).Decode(&i))
	return i.info(), err
}

func (i imageJSON) info() *imageInfo {
	p := &imageInfo{id: clip(i.ID), inContainerd: len(i.Descriptor) > 0, digests: clipAll(i.RepoDigests, maxDigests)}
	if len(strings.Join(i.RepoTags, " ")) < maxNames*runs.MaxText {
		p.tags = i.RepoTags
	}
	for _, name := range p.digests {
		p.inContainerd = p.inContainerd || (p.id != "" && strings.HasSuffix(name, "@"+p.id))
	}
	return p
}

// configDigest returns the digest of the image's config, or "" if the Engine does not report it.
func (p *imageInfo) configDigest() string {
	if p.inContainerd {
		return ""
	}
	return digestOf(p.id)
}

// manifestDigest returns the digest of the image's manifest or index, or "" if it is unknown. If the image has digests
// from several repositories, it prefers the repository of the image reference name.
func (p *imageInfo) manifestDigest(name string) string {
	if p.inContainerd {
		return digestOf(p.id)
	}
	repo, pinned, _ := strings.Cut(name, "@")
	if pinned != "" {
		return digestOf(pinned)
	}
	if i := strings.LastIndexByte(repo, ':'); i > strings.LastIndexByte(repo, '/') {
		repo = repo[:i]
	}
	found := ""
	for _, d := range p.digests {
		of, d, _ := strings.Cut(d, "@")
		if of == repo {
			return digestOf(d)
		}
		if found == "" {
			found = digestOf(d)
		}
	}
	return found
}

// digestOf returns text as a canonical digest, or "" if it is invalid. podman omits the "sha256:" prefix.
func digestOf(text string) string {
	if !strings.Contains(text, ":") {
		text = "sha256:" + text
	}
	d, err := digest.Parse(text)
	if err != nil {
		return ""
	}
	return d.String()
}

// listedContainer is a container in the answer to GET /containers/json.
type listedContainer struct{ id, name, image, status string }

// readList returns the first limit containers, and up to as many further ones that are running. Docker lists the newest
// first, so old services come after all the jobs that nobody removed.
func readList(r io.Reader, limit int) (all []listedContainer, err error) {
	type listedJSON struct {
		ID, Image, State string
		Names            []string
	}
	err = readArray(io.LimitReader(r, maxList), func(c listedJSON) {
		l := listedContainer{id: clip(c.ID), image: clip(c.Image), status: clip(c.State)}
		for _, name := range c.Names {
			if l.name == "" || strings.Contains(l.name, "/") { // a link adds a name such as /web/db
				l.name = clip(strings.TrimPrefix(name, "/"))
			}
		}
		if len(all) < limit || (isUp(statusOf(l.status)) && len(all) < 2*limit) {
			all = append(all, l)
		}
	})
	return all, err
}
