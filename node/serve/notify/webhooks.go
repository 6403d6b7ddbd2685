package notify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/query/views"
)

// webhookFormats returns the parsers for registries that have their own webhook format. Each format
// is recognized by a top-level field that only it has.
//
// They are specified at:
//   - https://goharbor.io/docs/main/working-with-projects/project-configuration/configure-webhooks/
//   - https://docs.redhat.com/en/documentation/red_hat_quay/ (repository notifications)
//   - https://docs.docker.com/docker-hub/repos/manage/webhooks/
//   - https://docs.github.com/en/webhooks/webhook-events-and-payloads#registry_package
//   - https://learn.microsoft.com/en-us/azure/container-registry/container-registry-webhook-reference
//   - https://docs.aws.amazon.com/AmazonECR/latest/userguide/ecr-eventbridge.html
func webhookFormats() []webhookFormat {
	return []webhookFormat{
		{"event_data", "Harbor", readHarbor},
		{"push_data", "Docker Hub", readDockerHub},
		{"docker_url", "Quay", readQuay},
		{"registry_package", "GitHub", readPackage},
		{"package", "GitHub or Gitea", readPackage},
		{"detail-type", "Amazon ECR", readECR},
		{"target", "Azure Container Registry", readAzure},
		{"data", "CloudEvents or Event Grid", readCloudEvent},
	}
}

type webhookFormat struct {
	field, name string
	read        func(body []byte) ([]Event, error)
}

var (
	errUnknownFormat = errors.New("its format is unknown: use the notifications of distribution, GitLab, Harbor, " +
		"Quay, Docker Hub, GitHub, Gitea, Azure Container Registry or Amazon ECR")
	// errPing means that the notification only tests connectivity.
	errPing = errors.New("there is nothing to count in it")
)

// readHook converts a vendor-specific webhook body to events. It returns an error if the body reports anything but
// pushes, pulls or deletions.
func readHook(body []byte) ([]Event, error) {
	if text, ok := bytes.CutPrefix(body, []byte("payload=")); ok { // GitHub and Gitea may form-encode the JSON
		if s, err := url.QueryUnescape(string(text)); err == nil {
			body = []byte(s)
		}
	}
	var several []json.RawMessage
	if json.Unmarshal(body, &several) != nil {
		several = []json.RawMessage{body}
	}
	if len(several) == 0 || len(several) > maxEvents {
		return nil, errUnknownFormat
	}
	var events []Event
	for _, one := range several {
		some, err := readNotice(one)
		if err != nil {
			return nil, err
		}
		events = append(events, some...)
	}
	return events, nil
}

func readNotice(body []byte) ([]Event, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(body, &fields); err != nil {
		return nil, errUnknownFormat
	}
	if fields["zen"] != nil || string(fields["action"]) == `"ping"` {
		return nil, errPing
	}
	for _, s := range webhookFormats() {
		if fields[s.field] == nil {
			continue
		}
		events, err := s.read(body)
		for i := range events {
			if err == nil {
				err = events[i].check()
			}
		}
		if err != nil {
			return nil, fmt.Errorf("from %s: %w", s.name, err)
		}
		return events, nil
	}
	return nil, errUnknownFormat
}

// notCounted returns the error for a notification whose type, what, is not an image push, pull or deletion.
func notCounted(what string) error {
	return fmt.Errorf("%q is not counted: only pushes, pulls and deletions of images are", excerpt(what))
}

// webhookEvent builds an Event from a vendor's webhook fields. A digest passed as tag is treated as the digest.
func webhookEvent(action, repository, tag, digest string) Event {
	if strings.Contains(tag, ":") {
		tag, digest = "", tag
	}
	e := Event{Action: action, Target: Target{Repository: strings.ToLower(repository), Tag: tag, Digest: digest}}
	if action != views.ActionDelete {
		e.Target.MediaType = "application/vnd.oci.image.manifest.v1+json" // vendors omit it, and report only manifests
	}
	return e
}

func unixTime(seconds json.Number) time.Time {
	n, err := strconv.ParseFloat(string(seconds), 64)
	if err != nil || n < 0 || n > 1<<40 {
		return time.Time{}
	}
	return time.Unix(int64(n), 0).UTC()
}

// harborData is the payload common to Harbor's native and CloudEvents webhooks.
type harborData struct {
	Resources []struct {
		Digest string `json:"digest"`
		Tag    string `json:"tag"`
		URL    string `json:"resource_url"`
	} `json:"resources"`
	Repository struct {
		Name      string `json:"name"`
		Namespace string `json:"namespace"`
		FullName  string `json:"repo_full_name"`
	} `json:"repository"`
}

// harborActions maps the event types of Harbor 2, its CloudEvents format, and Harbor 1 to actions.
var harborActions = map[string]string{
	"PUSH_ARTIFACT": views.ActionPush, "PULL_ARTIFACT": views.ActionPull, "DELETE_ARTIFACT": views.ActionDelete,
	"harbor.artifact.pushed": views.ActionPush, "harbor.artifact.pulled": views.ActionPull, "harbor.artifact.deleted": views.ActionDelete,
	"pushImage": views.ActionPush, "pullImage": views.ActionPull, "deleteImage": views.ActionDelete,
}

func (d harborData) events(kind, operator string, at time.Time) ([]Event, error) {
	action := harborActions[kind]
	if action == "" {
		return nil, notCounted(kind)
	}
	name := d.Repository.FullName
	if name == "" {
		name = d.Repository.Namespace + "/" + d.Repository.Name
	}
	if len(d.Resources) == 0 {
		return nil, errors.New("it names no resources")
	}
	var events []Event
	for _, r := range d.Resources {
		e := webhookEvent(action, name, r.Tag, r.Digest)
		e.Actor.Name, e.Timestamp, e.Request.Host = operator, at, hostIn(r.URL)
		events = append(events, e)
	}
	return events, nil
}

func readHarbor(body []byte) ([]Event, error) {
	var n struct {
		Type     string      `json:"type"`
		Time     json.Number `json:"occur_at"`
		Operator string      `json:"operator"`
		Data     harborData  `json:"event_data"`
	}
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, err
	}
	return n.Data.events(n.Type, n.Operator, unixTime(n.Time))
}

// readCloudEvent parses a Harbor or Azure notification that is wrapped in a CloudEvents or Event Grid envelope.
func readCloudEvent(body []byte) ([]Event, error) {
	var n struct {
		ID       string          `json:"id"`
		Type     string          `json:"type"`
		GridType string          `json:"eventType"`
		Time     time.Time       `json:"time"`
		Operator string          `json:"operator"`
		Data     json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, err
	}
	kind := n.Type + n.GridType
	if strings.HasPrefix(kind, "Microsoft.ContainerRegistry.") {
		return readAzure(n.Data)
	}
	var data struct {
		harborData
		Custom harborData `json:"customData"` // used by the CDEvents format
	}
	if !strings.HasPrefix(kind, "harbor.") {
		return nil, notCounted(kind)
	}
	if err := json.Unmarshal(n.Data, &data); err != nil {
		return nil, err
	}
	if len(data.Resources) == 0 {
		data.harborData = data.Custom
	}
	events, err := data.events(kind, n.Operator, n.Time)
	for i := range events {
		events[i].ID = idOf(n.ID, strconv.Itoa(i))
	}
	return events, err
}

// idOf joins parts into an event ID. It returns "" if the first part is empty or "0".
func idOf(parts ...string) string {
	if parts[0] == "" || parts[0] == "0" {
		return ""
	}
	return strings.Join(parts, " ")
}

func readDockerHub(body []byte) ([]Event, error) {
	var n struct {
		Push struct {
			Time   json.Number `json:"pushed_at"`
			Pusher string      `json:"pusher"`
			Tag    string      `json:"tag"`
		} `json:"push_data"`
		Repository struct {
			Name string `json:"repo_name"`
		} `json:"repository"`
	}
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, err
	}
	e := webhookEvent(views.ActionPush, n.Repository.Name, n.Push.Tag, "")
	e.Actor.Name, e.Timestamp, e.Request.Host = n.Push.Pusher, unixTime(n.Push.Time), "docker.io"
	return []Event{e}, nil
}

func readQuay(body []byte) ([]Event, error) {
	var n struct {
		Repository string          `json:"repository"`
		URL        string          `json:"docker_url"`
		Tags       json.RawMessage `json:"updated_tags"` // a list, or an object by tag
	}
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, err
	}
	var names []string
	if json.Unmarshal(n.Tags, &names) != nil {
		var byName map[string]any
		if json.Unmarshal(n.Tags, &byName) != nil {
			return nil, notCounted("a build, a scan or a mirror")
		}
		names = slices.Sorted(maps.Keys(byName))
	}
	if len(names) == 0 || len(names) > maxEvents {
		return nil, errors.New("it names no tags")
	}
	var events []Event
	for _, tag := range names {
		e := webhookEvent(views.ActionPush, n.Repository, tag, "")
		e.Request.Host = hostIn(n.URL)
		events = append(events, e)
	}
	return events, nil
}

func readECR(body []byte) ([]Event, error) {
	var n struct {
		ID      string    `json:"id"`
		Kind    string    `json:"detail-type"`
		Time    time.Time `json:"time"`
		Account string    `json:"account"`
		Region  string    `json:"region"`
		Detail  struct {
			Result     string `json:"result"`
			Repository string `json:"repository-name"`
			Digest     string `json:"image-digest"`
			Action     string `json:"action-type"`
			Tag        string `json:"image-tag"`
		} `json:"detail"`
	}
	if err := json.Unmarshal(body, &n); err != nil {
		return nil, err
	}
	action := map[string]string{"PUSH": views.ActionPush, "PULL": views.ActionPull, "DELETE": views.ActionDelete}[n.Detail.Action]
	switch {
	case n.Kind != "ECR Image Action" || action == "":
		return nil, notCounted(n.Kind)
	case n.Detail.Result != "" && n.Detail.Result != "SUCCESS":
		return nil, notCounted("an action that ended in " + n.Detail.Result)
	}
	e := webhookEvent(action, n.Detail.Repository, n.Detail.Tag, n.Detail.Digest)
	e.ID, e.Timestamp = n.ID, n.Time
	e.Request.Host = n.Account + ".dkr.ecr." + n.Region + ".amazonaws.com"
	return []Event{e}, nil
}

// readAzure parses an Azure Container Registry webhook, which is a single Distribution event without an envelope.
func readAzure(body []byte) ([]Event, error) {
	var e Event
	if err := json.Unmarshal(body, &e); err != nil {
		return nil, err
	}
	if e.Action != views.ActionPush && e.Action != views.ActionDelete {
		return nil, notCounted(e.Action)
	}
	return []Event{e}, nil
}
