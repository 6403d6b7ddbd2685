package setup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup/started"
	"github.com/dockchains/dockchain/internal/typed"
)

// planDocker makes Docker pull through the node. With the containerd image store this works for all registries. The
// classic store supports only a docker.io mirror, set in daemon.json. old is the undo record of the previous setup.
func planDocker(p *Plan, o Options, old record) error {
	all, err := findDockerds(o)
	if err != nil {
		return err
	}
	var says *engineInfo
	if o.Look != nil && o.engine != "" && len(all) == 1 { // with several daemons, it is unclear which one would respond
		says = queryEngine(o.engine)
	}
	version := programVersion(o, "dockerd")
	if says != nil {
		version = says.ServerVersion
	}
	if o.User != nil && !versionAtLeast(version, 29, 5) {
		p.note("rootless Docker before 29.5 has a separate network, where 127.0.0.1 is not this machine: " +
			"set DOCKERD_ROOTLESS_ROOTLESSKIT_DISABLE_HOST_LOOPBACK=false in its unit, " +
			"and use --registry 10.0.2.2:5000 --mirror 10.0.2.2:5005")
	}
	var then []string
	for _, d := range all {
		if err := d.readSettings(old); err != nil {
			return err
		}
		reads := d.willReadHosts(version)
		if says != nil {
			reads = says.readsHosts()
		}
		next := d.nextStep
		if !reads {
			err = d.planMirror(p, o, old)
		} else if err = d.planHosts(p, o, old); !old.has(d.daemon) { // otherwise daemon.json loses its mirror and needs a reload
			next = nextHosts
		}
		if err != nil {
			return err
		}
		then = append(then, next)
	}
	p.Next = strings.Join(then, "; ")
	return nil
}

// planMirror adds the node's docker.io mirror to daemon.json. A mirror on localhost needs no insecure-registries
// entry. old is the undo record of the previous setup.
func (d dockerd) planMirror(p *Plan, o Options, old record) error {
	if o.Strict {
		return ErrNotHeld
	}
	if o.Plain {
		p.note("this Docker has mirrors only for docker.io; with its containerd image store, it has them for all registries")
	} else {
		p.note("for other registries, use docker pull %s/quay.io/ORG/APP:TAG: "+
			"this Docker has mirrors only for docker.io; with its containerd image store, it has them for all",
			o.Registry)
		p.note("%s", MirrorNote(o.Mirror))
	}
	return p.editDaemon(d.daemon, mirrorsEditor{urls: []string{o.url(o.Mirror)}}, d.flags, old)
}

// MirrorNote returns the entry of [Plan.Notes] which says that the plan needs the node's mirror to listen on addr.
func MirrorNote(addr string) string { return "the node must run with --mirror " + addr }

// hasDocker reports whether a non-snap Docker is installed under root.
func hasDocker(root string) bool {
	return anyExists(root, "etc/docker/daemon.json", "usr/bin/dockerd", "usr/sbin/dockerd")
}

// editDaemon adds to p the change that m makes to the daemon.json at path. It fails if the result would conflict with
// dockerd's command-line flags, given in all. old is the undo record of the previous setup.
func (p *Plan) editDaemon(path string, m mirrorsEditor, all started.Flags, old record) error {
	for _, f := range all {
		if f.Sets(mirrorsKey) && strings.TrimSuffix(f.Value, "/") == m.urls[0] {
			p.note("dockerd already gets --%s=%s from %s; %s needs no change", f.Name, f.Value, f.From, path)
			return nil
		}
	}
	if err := p.edit(path, m, old); err != nil {
		return err
	}
	return checkFlags(all, path, p.Files[len(p.Files)-1].after, m.urls[0])
}

// checkFlags returns an error if text, the new content of the daemon.json at path, sets an option that is also among
// dockerd's flags in all. dockerd would then not start. url is the node's mirror URL, for the error message.
func checkFlags(all started.Flags, path string, text []byte, url string) error {
	settings := map[string]json.RawMessage{}
	if err := json.Unmarshal(bytes.TrimPrefix(text, byteOrderMark), &settings); err != nil {
		return fmt.Errorf("%s: %w: %w", path, ErrUnreadable, err)
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		for _, f := range all {
			switch {
			case !f.Sets(key):
			case key == mirrorsKey:
				return fmt.Errorf("%s: %w: dockerd gets --%s from %s, and does not start if %s is also set here: "+
					"add --registry-mirror=%s there, or move that flag's value here", path, ErrWouldFail, f.Name,
					f.From, key, url)
			case f.Sure:
				return fmt.Errorf("%s: %w: it has %q, which dockerd also gets as --%s from %s, "+
					"so dockerd will not start again: remove one of the two", path, ErrWouldFail, key, f.Name, f.From)
			}
		}
	}
	return nil
}

// mirrorsEditor edits registry-mirrors in daemon.json. add prepends urls[0]. remove deletes all urls, since an undo
// record may list several.
type mirrorsEditor struct{ urls []string }

const mirrorsKey = "registry-mirrors"

func (m mirrorsEditor) added() []string { return m.urls }

var byteOrderMark = []byte("\ufeff")

// checkUTF8 rejects UTF-16 text, which Windows editors save as "Unicode".
func checkUTF8(text []byte) error {
	if bytes.HasPrefix(text, []byte{0xff, 0xfe}) || bytes.HasPrefix(text, []byte{0xfe, 0xff}) {
		return fmt.Errorf("%w: it is in UTF-16: save it as UTF-8", ErrUnreadable)
	}
	return nil
}

// explainJSONError turns a JSON parse error into ErrUnreadable with a line number, and points out comments and UTF-16.
func explainJSONError(text []byte, err error) error {
	if err := checkUTF8(text); err != nil {
		return err
	}
	var all map[string]json.RawMessage
	var syntax *json.SyntaxError
	if !errors.As(json.Unmarshal(text, &all), &syntax) || syntax.Offset < 1 {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	line := bytes.Count(text[:syntax.Offset], []byte{'\n'}) + 1
	if c := text[syntax.Offset-1]; c == '/' || c == '#' {
		return fmt.Errorf("%w: line %d is a comment, which dockerd does not accept in JSON", ErrUnreadable, line)
	}
	return fmt.Errorf("%w: %w", ErrUnreadable, typed.CheckJSON(text))
}

// editObject applies change to the JSON object in text, preserving a byte order mark.
func editObject(text []byte, change func(text []byte, o jsonContainer) ([]byte, error)) ([]byte, error) {
	body, marked := bytes.CutPrefix(text, byteOrderMark)
	o, err := scanObject(body)
	if err != nil {
		return nil, explainJSONError(body, err)
	}
	if body, err = change(body, o); err != nil || !marked {
		return body, err
	}
	return slices.Concat(byteOrderMark, body), nil
}

func (m mirrorsEditor) add(text []byte) ([]byte, error) {
	if len(bytes.TrimSpace(bytes.TrimPrefix(text, byteOrderMark))) == 0 {
		return fmt.Appendf(nil, "{\n  %q: [%q]\n}\n", mirrorsKey, m.urls[0]), nil
	}
	return editObject(text, func(text []byte, o jsonContainer) ([]byte, error) {
		list, ok := o.find(mirrorsKey)
		if !ok {
			return o.insertFirst(text, fmt.Sprintf("%q: [%q]", mirrorsKey, m.urls[0])), nil
		}
		elems, err := scanArray(text, list.value)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrUnreadable, mirrorsKey, err)
		}
		if elems.index(text, m.urls[0]) >= 0 {
			return text, nil
		}
		return elems.insertFirst(text, fmt.Sprintf("%q", m.urls[0])), nil
	})
}

func (m mirrorsEditor) remove(text, before []byte) ([]byte, error) {
	for _, url := range m.urls {
		if !bytes.Contains(text, []byte(url)) {
			continue
		}
		left, err := editObject(text, func(text []byte, o jsonContainer) ([]byte, error) { return removeMirror(text, before, o, url) })
		if errors.Is(err, ErrUnreadable) { // the JSON has since become invalid; remove the mirror anyway
			q := regexp.QuoteMeta(fmt.Sprintf("%q", url))
			left = regexp.MustCompile(q+`\s*,\s*|(,\s*)?`+q).ReplaceAll(text, nil)
		} else if err != nil {
			return nil, err
		}
		text = left
	}
	return text, nil
}

func removeMirror(text, before []byte, o jsonContainer, url string) ([]byte, error) {
	list, ok := o.find(mirrorsKey)
	if !ok {
		return text, nil
	}
	elems, err := scanArray(text, list.value)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreadable, mirrorsKey, err)
	}
	at := elems.index(text, url)
	switch {
	case at < 0:
		return text, nil
	case len(elems.elements) == 1 && !hasMember(before, mirrorsKey):
		return o.remove(text, slices.IndexFunc(o.elements, func(x jsonElement) bool { return x.key == mirrorsKey })), nil
	}
	return elems.remove(text, at), nil
}

func hasMember(text []byte, key string) bool {
	o, err := scanObject(bytes.TrimPrefix(text, byteOrderMark))
	if err != nil {
		return false
	}
	_, ok := o.find(key)
	return ok
}
