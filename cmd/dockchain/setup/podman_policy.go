package setup

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// policyEditor edits the policy.json of podman, skopeo and buildah to reject all registries except those pulled
// through the node:
//
//	"transports": {"docker": {"": [{"type": "reject"}], "quay.io": [{"type": "insecureAcceptAnything"}]}}
//
// The allowed registries keep their previous signature requirements.
type policyEditor struct {
	mirrored []string // registries or repositories that are pulled through the node
	bypassed []string // scopes within mirrored that would bypass the node
	// system is the system-wide policy, used as the starting point for a new file.
	system []byte
}

const (
	rejectRequirement = `[{"type": "reject"}]`
	acceptRequirement = `[{"type": "insecureAcceptAnything"}]`
	defaultPolicy     = "{\n  \"default\": " + acceptRequirement + "\n}\n"
	transport         = "docker"
)

// scopes parses a policy.json. It returns the docker transport's requirements by scope, and the default requirements
// for all other scopes.
func (policyEditor) scopes(text []byte) (scopes map[string]json.RawMessage, others json.RawMessage, err error) {
	// Decode into maps, not structs, because podman matches keys case-sensitively.
	var doc map[string]json.RawMessage
	if err := json.Unmarshal(bytes.TrimPrefix(text, byteOrderMark), &doc); err != nil {
		return nil, nil, explainJSONError(text, err)
	}
	var transports map[string]map[string]json.RawMessage
	if all, ok := doc["transports"]; ok {
		if err := json.Unmarshal(all, &transports); err != nil {
			return nil, nil, fmt.Errorf("%w: transports: %w", ErrUnreadable, err)
		}
	}
	scopes, others = transports[transport], doc["default"]
	if all, ok := scopes[""]; ok {
		others = all
	}
	if others == nil {
		return nil, nil, fmt.Errorf("%w: it has no default, so podman refuses everything", ErrUnreadable)
	}
	return scopes, others, nil
}

func (p policyEditor) add(text []byte) ([]byte, error) {
	if len(bytes.TrimSpace(text)) == 0 {
		if text = p.system; len(bytes.TrimSpace(text)) == 0 {
			text = []byte(defaultPolicy)
		}
	}
	scopes, others, err := p.scopes(text)
	if err != nil {
		return nil, err
	}
	var members []string
	say := func(scope, requirements string) {
		members = append(members, fmt.Sprintf("%q: %s", scope, requirements))
	}
	if all, ok := scopes[""]; !ok {
		say("", rejectRequirement)
	} else if !isReject(all) {
		return nil, fmt.Errorf(`%w: transports.docker."" lets any registry pass: take it out, or make it %s`, ErrUnreadable, rejectRequirement)
	}
	for scope, requirements := range scopes {
		if scope != "" && !isReject(requirements) && !p.isMirrored(scope) {
			return nil, fmt.Errorf("%w: transports.docker accepts %s, which podman cannot get from the node: remove it", ErrUnreadable, scope)
		}
	}
	for _, scope := range p.mirrored {
		if _, ok := scopes[scope]; !ok && !isReject(others) {
			var line bytes.Buffer
			if err := json.Compact(&line, others); err != nil {
				return nil, explainJSONError(text, err)
			}
			say(scope, line.String())
		}
	}
	for _, scope := range p.bypassed {
		if _, ok := scopes[scope]; !ok {
			say(scope, rejectRequirement)
		}
	}
	for _, m := range slices.Backward(members) {
		if text, err = insertNested(text, m, "transports", transport); err != nil {
			return nil, err
		}
	}
	return text, nil
}

// isMirrored reports whether images in scope, a registry or repository named in policy.json, are pulled through the
// node. The scope must lie within p.mirrored and outside p.bypassed.
func (p policyEditor) isMirrored(scope string) bool {
	below := func(of string) bool { return scope == of || strings.HasPrefix(scope, of+"/") }
	return slices.ContainsFunc(p.mirrored, below) && !slices.ContainsFunc(p.bypassed, below)
}

func isReject(requirements json.RawMessage) bool {
	var all []struct{ Type string }
	return json.Unmarshal(requirements, &all) == nil && slices.ContainsFunc(all, func(r struct{ Type string }) bool { return r.Type == "reject" })
}

// insertNested inserts member into the nested JSON object at path, creating missing objects.
func insertNested(text []byte, member string, path ...string) ([]byte, error) {
	return editObject(text, func(text []byte, o jsonContainer) ([]byte, error) {
		if len(path) == 0 {
			return o.insertFirst(text, member), nil
		}
		m, ok := o.find(path[0])
		if !ok {
			for _, key := range slices.Backward(path[1:]) {
				member = fmt.Sprintf("%q: {\n      %s\n    }", key, member)
			}
			return o.insertFirst(text, fmt.Sprintf("%q: {\n    %s\n  }", path[0], member)), nil
		}
		inner, err := insertNested(text[m.value.from:m.value.to], member, path[1:]...)
		return slices.Concat(text[:m.value.from], inner, text[m.value.to:]), err
	})
}

func (p policyEditor) added() []string { return slices.Concat([]string{""}, p.mirrored, p.bypassed) }

// remove returns the policy.json in text without the registry rules that setup inserted, and without any objects that
// become empty. It keeps rules that the original content, before, already had.
func (p policyEditor) remove(text, before []byte) ([]byte, error) {
	old, _, err := p.scopes(orEmpty(before))
	if err != nil {
		old = nil
	}
	return removeNested(text, p.added(), func(scope string) bool { _, was := old[scope]; return was }, "transports", transport)
}

func orEmpty(text []byte) []byte {
	if len(bytes.TrimSpace(text)) == 0 {
		return []byte("{}")
	}
	return text
}

// removeNested deletes members, except those that keep selects, from the nested JSON object at path. Objects that
// become empty are deleted too.
func removeNested(text []byte, members []string, keep func(string) bool, path ...string) ([]byte, error) {
	return editObject(text, func(text []byte, o jsonContainer) ([]byte, error) {
		if len(path) == 0 {
			for _, name := range members {
				at := slices.IndexFunc(o.elements, func(x jsonElement) bool { return x.key == name })
				if at < 0 || keep(name) {
					continue
				}
				text = o.remove(text, at)
				var err error
				if o, err = scanObject(text); err != nil {
					return nil, err
				}
			}
			return text, nil
		}
		at := slices.IndexFunc(o.elements, func(x jsonElement) bool { return x.key == path[0] })
		if at < 0 {
			return text, nil
		}
		m := o.elements[at].value
		inner, err := removeNested(text[m.from:m.to], members, keep, path[1:]...)
		if err != nil {
			return nil, err
		}
		if isEmpty(inner) && !isEmpty(text[m.from:m.to]) {
			return o.remove(text, at), nil
		}
		return slices.Concat(text[:m.from], inner, text[m.to:]), nil
	})
}
