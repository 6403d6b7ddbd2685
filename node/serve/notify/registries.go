package notify

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// ownRegistry is the name of the node's own registry in statistics.
	ownRegistry = "this-node"
	// maxAliases limits each list of knownRegistries.
	maxAliases = 128
	// maxRegistryName leaves space for a repository in the name of a row.
	maxRegistryName = 128
)

// knownRegistries recognizes the registry that sent an event. No field of an event does that alone: clients may reach a
// registry under several host names, and its instance ID differs after a restart and between replicas. So events that
// share either one are of the same registry, which is named after its first host.
type knownRegistries struct {
	Hosts     []registryAlias `json:"hosts"`
	Instances []registryAlias `json:"instances"`

	changed bool
}

// registryAlias maps a host name or the hash of an instance ID to the name of a registry.
type registryAlias struct {
	Key      string `json:"key"`
	Registry string `json:"registry"`
}

// identify returns the name of e's registry, or "" if it is unknown, and remembers e's host and instance.
func (k *knownRegistries) identify(e Event) string {
	host, instance := registryName(cmp.Or(e.Request.Host, hostIn(e.Target.URL))), ""
	if e.Source.InstanceID != "" {
		instance = hashKey(e.Source.Addr, e.Source.InstanceID)
	}
	name := cmp.Or(lookUpAlias(k.Instances, instance), lookUpAlias(k.Hosts, host), host)
	k.remember(&k.Hosts, host, name)
	k.remember(&k.Instances, instance, name)
	return name
}

// remember adds a new key to list. A full list forgets its oldest.
func (k *knownRegistries) remember(list *[]registryAlias, key, registry string) {
	if key == "" || registry == "" || lookUpAlias(*list, key) != "" {
		return
	}
	*list = append((*list)[max(0, len(*list)+1-maxAliases):], registryAlias{key, registry})
	k.changed = true
}

func lookUpAlias(list []registryAlias, key string) string {
	if i := slices.IndexFunc(list, func(a registryAlias) bool { return a.Key == key }); i >= 0 {
		return list[i].Registry
	}
	return ""
}

// registryName normalizes host[:port] to the first component of a repository name. A host that cannot be one, such as
// an IPv6 address, is replaced by a hash.
func registryName(host string) string {
	host = strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(host), ":443"), ":80")
	fits := len(host) <= maxRegistryName && !strings.Contains(host, "/") && checkRepository(host+"/a") == nil
	if host == "" || (fits && host != ownRegistry) {
		return host
	}
	return "registry-" + hashKey(host)[:12]
}

// hostIn returns the host[:port] of a URL or of an image reference.
func hostIn(link string) string {
	if _, rest, ok := strings.Cut(link, "://"); ok {
		link = rest
	}
	host, _, _ := strings.Cut(link, "/")
	return host
}

// registryOf returns the name of the registry that sent the event, or "".
func (b *batch) registryOf(it item) (string, error) {
	if it.own {
		return ownRegistry, nil
	}
	if b.registries == nil {
		b.registries = &knownRegistries{}
		if _, err := load(b.tx, registriesKey, b.registries); err != nil {
			return "", err
		}
	}
	return b.registries.identify(it.event), nil
}

func (b *batch) saveRegistries() error {
	if b.registries == nil || !b.registries.changed {
		return nil
	}
	return save(b.tx, registriesKey, b.registries)
}
