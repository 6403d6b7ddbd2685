package watch

import (
	"hash/maphash"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxInspection = 64 << 20 // maximum bytes read from one Docker inspect response
	maxProbe      = 64 << 10 // maximum bytes kept of a container's health check command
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

func readInspection(s *scanner, seed maphash.Seed) (*inspection, error) {
	var i inspection
	err := s.object(func(key []byte) (err error) {
		switch string(key) {
		case "State":
			err = s.object(func(key []byte) error { return i.state(s, string(key)) })
		case "Image":
			i.image, err = s.stringValue(runs.MaxText)
		case "HostConfig":
			err = s.object(func(key []byte) error { return i.hostConfig(s, string(key)) })
		case "NetworkSettings":
			err = s.object(func(key []byte) error { return i.networkSetting(s, string(key)) })
		case "Config":
			err = i.config(s, seed)
		default:
			err = s.skipValue()
		}
		return err
	})
	return &i, err
}

func (i *inspection) state(s *scanner, key string) (err error) {
	var text string
	var n int64
	switch key {
	case "Status":
		i.status, err = s.stringValue(runs.MaxText)
	case "Running":
		i.running, err = s.boolean()
	case "Restarting":
		i.restarting, err = s.boolean()
	case "ExitCode":
		n, err = s.number()
		i.exit = int(n)
	case "Error": // do not keep the text: it may quote arguments
		text, err = s.stringValue(1)
		i.startFailed = text != ""
	case "StartedAt":
		text, err = s.stringValue(maxNumber * 2)
		i.started, _ = time.Parse(time.RFC3339Nano, text) // zero if invalid
	default:
		err = s.skipValue()
	}
	return err
}

func (i *inspection) hostConfig(s *scanner, key string) (err error) {
	switch key {
	case "Privileged":
		i.privileged, err = s.boolean()
	case "NetworkMode":
		var mode string
		mode, err = s.stringValue(runs.MaxText)
		i.sharesNetwork = strings.HasPrefix(mode, "container:")
	default:
		err = s.skipValue()
	}
	return err
}

func (i *inspection) networkSetting(s *scanner, key string) error {
	if key != "Networks" {
		return s.skipValue()
	}
	return s.object(func(name []byte) error {
		if len(i.networks) < maxNames {
			i.networks = append(i.networks, string(name))
		}
		return s.skipValue()
	})
}

func (i *inspection) config(s *scanner, seed maphash.Seed) error {
	var probe, shell []string
	err := s.object(func(key []byte) (err error) {
		switch string(key) {
		case "StopSignal":
			var name string
			name, err = s.stringValue(maxNumber)
			i.stop = signalNumber(name)
		case "Tty":
			i.tty, err = s.boolean()
		case "OpenStdin":
			i.stdin, err = s.boolean()
		case "Shell":
			shell, err = readStrings(s, maxProbe)
		case "Healthcheck":
			err = s.object(func(key []byte) (err error) {
				if string(key) != "Test" {
					return s.skipValue()
				}
				probe, err = readStrings(s, maxProbe)
				return err
			})
		case "Labels":
			err = s.object(func(key []byte) error {
				switch string(key) {
				case "exitCode":
					i.labels |= exitAttribute
				case "signal":
					i.labels |= signalAttribute
				case "execID":
					i.labels |= execAttribute
				}
				return s.skipValue()
			})
		default:
			err = s.skipValue()
		}
		return err
	})
	i.probe = probeSum(probe, shell, seed)
	return err
}

// readStrings reads an array of strings. It returns nil if their total size exceeds limit.
func readStrings(s *scanner, limit int) (texts []string, err error) {
	err = s.list(func() error {
		b, err := s.text(nil, limit+1, nil)
		if limit -= len(b) + 1; limit >= 0 {
			texts = append(texts, string(b))
		}
		return err
	})
	if limit < 0 {
		texts = nil
	}
	return texts, err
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

func readImageInfo(s *scanner) (*imageInfo, error) {
	var p imageInfo
	err := s.object(func(key []byte) (err error) {
		switch string(key) {
		case "Id":
			p.id, err = s.stringValue(runs.MaxText)
		case "RepoTags":
			p.tags, err = readStrings(s, maxNames*runs.MaxText)
		case "RepoDigests":
			err = s.list(func() error {
				name, err := s.stringValue(runs.MaxText)
				if len(p.digests) < maxDigests {
					p.digests = append(p.digests, name)
				}
				return err
			})
		case "Descriptor":
			err = s.object(func([]byte) error { p.inContainerd = true; return s.skipValue() })
		default:
			err = s.skipValue()
		}
		return err
	})
	for _, name := range p.digests {
		p.inContainerd = p.inContainerd || (p.id != "" && strings.HasSuffix(name, "@"+p.id))
	}
	return &p, err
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
func readList(s *scanner, limit int) (all []listedContainer, err error) {
	err = s.list(func() error {
		var l listedContainer
		err := s.object(func(key []byte) (err error) {
			switch string(key) {
			case "Id":
				l.id, err = s.stringValue(runs.MaxText)
			case "Names":
				err = s.list(func() error {
					name, err := s.stringValue(runs.MaxText)
					if l.name == "" || strings.Contains(l.name, "/") { // a link adds a name such as /web/db
						l.name = strings.TrimPrefix(name, "/")
					}
					return err
				})
			case "Image":
				l.image, err = s.stringValue(runs.MaxText)
			case "State":
				l.status, err = s.stringValue(runs.MaxText)
			default:
				err = s.skipValue()
			}
			return err
		})
		if len(all) < limit || (isUp(statusOf(l.status)) && len(all) < 2*limit) {
			all = append(all, l)
		}
		return err
	})
	return all, err
}
