package machine

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// A source names the client's files from which a registry's settings were passed on.
type source struct {
	registry  string
	folders   []string // in certs.d; nil if unknown
	daemon    string   // the daemon.json, hoststoml.DaemonFlags, or "" if nothing was inherited
	inUse     string   // the folder that the client now reads, or "" if unknown
	isGuessed bool     // an earlier version wrote the copy, and named no files
}

// sourceOf returns the source of text, the copy for registry in dir.
func sourceOf(dir, registry, text string) source {
	s, config := source{registry: registry}, clientConfigDir(dir)
	usual := clientFolders(config, registry)
	if usual != nil {
		s.inUse = usual[0]
	}
	folder, aliases := commentAfter(text, hoststoml.FolderPrefix), commentAfter(text, hoststoml.SourcePrefix)
	switch {
	case folder != "":
		s.folders, s.daemon = []string{folder}, commentAfter(text, hoststoml.DaemonPrefix)
	case aliases != "":
		s.folders = []string{filepath.Dir(aliases)}
	case !slices.ContainsFunc(usual, hasSetupBlock): // the client has another certs.d
	case filepath.Base(dir) == "docker":
		s.folders, s.daemon, s.isGuessed = usual, filepath.Join(config, "daemon.json"), true
	default: // nerdctl also reads Docker's folders
		s.folders = slices.Concat(usual, clientFolders(filepath.Join(config, "../docker"), registry))
	}
	return s
}

// limit returns the copied hosts without the trust that the client's files no longer have. Unreadable files change
// nothing.
func (s source) limit(copied []Host) (hosts []Host) {
	own, ok := s.ownHosts()
	if !ok {
		return copied
	}
	current := slices.Concat(own, s.inherited(copied, own))
	var inUse []Host // the user may also edit the lines that setup has written
	if s.inUse != "" {
		inUse, _ = fallbackHosts(s.inUse)
	}
	for i, h := range copied {
		same := sameEndpoints(current, h, s.registry)
		if same == nil && i < len(copied)-1 {
			continue // a removed mirror
		}
		h = h.noLaxerThan(same)
		if used := sameEndpoints(inUse, h, s.registry); used != nil {
			h = h.noLaxerThan(used)
		}
		written := sameEndpoints(own, h, s.registry)
		h.TLS.CAs, h.TLS.CopiedCAs = s.currentCAs(h.TLS.CAs, written)
		h.IsDeclared = slices.ContainsFunc(written, func(other Host) bool { return other.URL != nil })
		hosts = append(hosts, h)
	}
	return hosts
}

func (s source) ownHosts() (all []Host, ok bool) {
	for _, dir := range s.folders {
		hosts, ok := ownHosts(dir)
		if !ok {
			return nil, false
		}
		all = append(all, hosts...)
	}
	return all, all != nil
}

// inherited returns the hosts from dockerd's settings. If those are unknown, it returns the copied ones that may be.
func (s source) inherited(copied, own []Host) []Host {
	isImplicit := func(h Host) bool { return h.URL == nil }
	if s.daemon == "" || (s.isGuessed && !isImplicit(own[0])) { // a file that names a host inherits nothing
		return nil
	}
	named := slices.DeleteFunc(slices.Clone(copied), isImplicit)
	if s.daemon == hoststoml.DaemonFlags {
		return named
	}
	settings, ok := readDaemon(s.daemon)
	// dockerd does not start if a flag and a key set the same option.
	mayBeFlags := (settings.Insecure == nil && slices.ContainsFunc(named, Host.skipsVerify)) ||
		(settings.Mirrors == nil && len(copied) > 1)
	if !ok || (s.isGuessed && mayBeFlags) {
		return named
	}
	return settings.hosts(s.registry)
}

// noLaxerThan returns h without plain HTTP and skip_verify, unless one of others has them too.
func (h Host) noLaxerThan(others []Host) Host {
	h.TLS.SkipVerify = h.skipsVerify() && slices.ContainsFunc(others, Host.skipsVerify)
	h.TryTLS = h.TryTLS && slices.ContainsFunc(others, func(other Host) bool { return other.TryTLS })
	if h.isPlain() && !slices.ContainsFunc(others, Host.isPlain) {
		secure := *h.URL
		secure.Scheme = "https"
		h.URL = &secure
	}
	return h
}

// currentCAs returns the CA files that hosts name, so that a renewal applies at once. The copied ones stand in for a
// file that the node cannot read. A file that other users could choose can end trust, but not add any. For such a file,
// certs has the copied certificates that it still holds.
func (s source) currentCAs(copied []string, hosts []Host) (cas, certs []string) {
	isWritable := slices.ContainsFunc(s.folders, func(dir string) bool {
		file := filepath.Join(dir, "hosts.toml")
		return !isProtected(dir) || (hasContent(file) && !isProtected(file))
	})
	for _, h := range hosts {
		for _, file := range h.TLS.CAs {
			f, err := os.Open(file)
			if err == nil {
				err = f.Close()
			}
			switch isInProtectedDir := isProtected(filepath.Dir(file)); {
			case isInProtectedDir && errors.Is(err, fs.ErrNotExist): // it was removed
			case isInProtectedDir && err == nil && isProtected(file) && !isWritable:
				cas = append(cas, file)
			default:
				if held, isReadable := readCertificates(file); isReadable {
					certs = append(certs, copiesAmong(copied, held)...)
				} else {
					cas = append(cas, copied...)
				}
			}
		}
	}
	return cas, certs
}
