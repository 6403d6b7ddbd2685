package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/query/views"
)

// packagePayload is the package object in a GitHub, Gitea or Forgejo webhook. GitHub nests the version in
// package_version; the others have it at the top level.
type packagePayload struct {
	ID        json.Number `json:"id"`
	Name      string      `json:"name"`
	Namespace string      `json:"namespace"`
	Owner     struct {
		Login string `json:"login"`
	} `json:"owner"`

	Type    string    `json:"type"` // Gitea only
	Version string    `json:"version"`
	Page    string    `json:"html_url"`
	Created time.Time `json:"created_at"`

	PackageType string `json:"package_type"` // GitHub only
	Latest      struct {
		ID       json.Number `json:"id"`
		Version  string      `json:"version"`
		URL      string      `json:"package_url"`
		Updated  string      `json:"updated_at"`
		Metadata struct {
			Tag struct {
				Name   string `json:"name"`
				Digest string `json:"digest"`
			} `json:"tag"`
		} `json:"container_metadata"`
	} `json:"package_version"`
}

func readPackage(body []byte) ([]Event, error) {
	var n struct {
		Action   string          `json:"action"`
		Registry *packagePayload `json:"registry_package"`
		Package  *packagePayload `json:"package"`
		Sender   struct {
			Login string `json:"login"`
		} `json:"sender"`
	}
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, err
	}
	p := n.Registry
	if p == nil {
		p = n.Package
	}
	if p == nil {
		return nil, errors.New("it names no package")
	}
	action := map[string]string{
		"published": views.ActionPush, "updated": views.ActionPush, "created": views.ActionPush, "deleted": views.ActionDelete,
	}[n.Action]
	if action == "" {
		return nil, notCounted(n.Action)
	}
	var e Event
	switch kind := strings.ToLower(p.PackageType + p.Type); kind {
	case "container", "docker":
		e = p.event(action)
	default:
		return nil, notCounted("a package of the type " + kind)
	}
	e.Actor.Name = n.Sender.Login
	return []Event{e}, nil
}

func (p *packagePayload) event(action string) Event {
	owner := p.Owner.Login
	if p.Namespace != "" {
		owner = p.Namespace
	}
	name := owner + "/" + p.Name
	if p.Type != "" {
		e := webhookEvent(action, name, p.Version, "")
		e.ID, e.Timestamp = idOf(p.ID.String(), "gitea", action, p.Created.Format(time.RFC3339)), p.Created
		e.Request.Host = hostIn(p.Page)
		return e
	}
	v := p.Latest
	// Take the name from the pull URL, ghcr.io/owner/name:tag. It is also correct for packages that belong to a
	// repository.
	if _, path, ok := strings.Cut(strings.TrimPrefix(v.URL, "https://"), "/"); ok {
		path, _, _ = strings.Cut(path, "@")
		name, _, _ = strings.Cut(path, ":")
	}
	e := webhookEvent(action, name, v.Metadata.Tag.Name, v.Metadata.Tag.Digest)
	e.Request.Host = cmp.Or(hostIn(v.URL), "ghcr.io")
	switch byDigest := strings.Contains(v.Version, ":"); {
	case byDigest && e.Target.Digest == "":
		e.Target.Digest = v.Version
	case !byDigest && e.Target.Tag == "": // docker.pkg.github.com uses the tag as the version
		e.Target.Tag = v.Version
	}
	if t, err := time.Parse(time.RFC3339, v.Updated); err == nil {
		e.Timestamp = t
	}
	// GitHub reports a change as both package and registry_package, so give both the same ID.
	e.ID = idOf(v.ID.String(), "github", action, e.Target.Tag, v.Updated)
	return e
}
