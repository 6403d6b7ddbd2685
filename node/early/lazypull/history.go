package lazypull

import (
	"errors"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// Reasons for an ordinary pull that are known before any layer is looked at.
var (
	errNoService      = errors.New("the service dockchain-mounts is not running")
	errPodmanUpstream = errors.New("podman needs an image that was published with dockchain")
	errNotAsked       = errors.New("containerd has asked for no layer; it has them, or uses another snapshotter")
	errNoManifest     = errors.New("containerd has not pulled a manifest and config for this machine through the node")
)

// decline records why an image is pulled normally instead of lazily.
func (s *Starter) decline(p *mountPlan, why error) {
	s.log.Debug("an image does not start early", "image", p.ref, "err", why)
	text := strings.TrimPrefix(why.Error(), api.ErrNotFound.Error()+": ")
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.deps.Clock.Now().UTC()
	s.addHistory(Fetch{Image: p.ref, Manifest: p.manifest, Started: now, Ended: now, Declined: true, Why: text, Client: p.client})
}

// explain records a provisional reason for an ordinary pull of a manifest or index. A pull requests several of them, so
// the latest reason replaces the others for its repository. It never replaces the outcome of an earlier pull.
func (s *Starter) explain(client Client, name string, manifest digest.Digest, why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropProvisional(name)
	if slices.ContainsFunc(s.history, func(f Fetch) bool { return f.Manifest == manifest }) {
		return
	}
	now := s.deps.Clock.Now().UTC()
	s.addHistory(Fetch{
		Image:         name,
		Manifest:      manifest,
		Started:       now,
		Ended:         now,
		Declined:      true,
		Why:           why.Error(),
		Client:        client,
		isProvisional: true,
	})
}

// recordMountError records that containerd downloads l itself, if the mount service has failed to mount it. The caller
// holds mu.
func (s *Starter) recordMountError(l *layer, said api.MountState) {
	st := s.active[l.Manifest]
	if st == nil || said.State != api.MountFailed || l.Chain == "" || l.Broken != "" {
		return
	}
	st.update(func(f *Fetch) { f.Omitted = "no early start for a layer: " + said.Why })
	f := st.snapshot() // for when the fetch is canceled
	f.Ended, f.Declined, f.Why = s.deps.Clock.Now().UTC(), true, said.Why
	s.addHistory(f)
}

// dropProvisional undoes explain. The caller holds mu.
func (s *Starter) dropProvisional(name string) {
	s.history = slices.DeleteFunc(s.history, func(f Fetch) bool { return f.isProvisional && f.Image == name })
}

// addHistory records a finished fetch, replacing any earlier one of the same manifest. The caller holds mu.
func (s *Starter) addHistory(f Fetch) {
	all := append(slices.DeleteFunc(s.history, func(old Fetch) bool { return old.Manifest == f.Manifest }), f)
	s.history = all[max(0, len(all)-maxHistory):]
}
