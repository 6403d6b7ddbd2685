package main

import (
	"time"

	"github.com/dockchains/dockchain/node/api/health"
)

// settingFiles returns the paths that the node's settings name, by flag name.
func (g *global) settingFiles(s configSources, file fileConfig) map[string]string {
	files := map[string]string{}
	for _, k := range s.keys {
		if !k.isPath() {
			continue
		}
		if v := s.value(file, k); v.Source != "default" {
			path, _ := v.Value.(string)
			files[k.flagName()] = g.absPath(path)
		}
	}
	return files
}

// warnCertificates warns about certificates that clients reject, or soon will. The node starts with them, because its
// other listeners still work and a renewal needs no restart.
func (g *global) warnCertificates(s configSources, file fileConfig) {
	files := g.settingFiles(s, file)
	for _, listener := range health.TLSListeners() {
		if p := health.CertificateFile(listener, files, time.Now()); p != nil {
			g.warn("%s: %s. To fix that, %s.", p.Text, oneLine(p.Cause), p.Fix)
		}
	}
}
