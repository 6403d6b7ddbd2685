package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// A verifiedPull runs one image as a pod, each time on a new machine in the registry's LAN.
type verifiedPull struct {
	*snapshotterLab
	image     string
	installed []string // Spegel and its containerd, which all machines use
}

func (l *snapshotterLab) measureVerifiedPulls(t testing.TB) {
	l.r.logf("building Spegel and containerd")
	programs, err := l.r.buildSpegel(t.Context())
	fatalIf(t, err)
	for _, image := range debianImageNames {
		p := verifiedPull{l, image, programs}
		contenders := []func(testing.TB){p.withNodes, p.withEarlierNodes, p.withOverlayfs, p.withEROFS}
		for range l.r.rounds {
			for _, measure := range contenders {
				l.scope(t, measure)
			}
			slices.Reverse(contenders)
		}
	}
}

// withNodes pulls from the registry on the first member of a site, and then from that member.
func (p verifiedPull) withNodes(t testing.TB) {
	if !p.needs(p.image) {
		return
	}
	first := p.measure(t, machineConfig{name: "registry", snapshotter: ourSnapshotter})
	if p.needs(p.image + "/member") {
		p.measure(t, machineConfig{name: "member", snapshotter: ourSnapshotter, member: first})
	}
}

// withEarlierNodes is withNodes for the program that -before gives.
func (p verifiedPull) withEarlierNodes(t testing.TB) {
	if !p.needs(p.image + "/" + earlier) {
		return
	}
	first := p.measure(t, machineConfig{name: earlier + "/registry", snapshotter: ourSnapshotter, binary: p.r.before})
	p.measure(t, machineConfig{name: earlier, snapshotter: ourSnapshotter, binary: p.r.before, member: first})
}

// withOverlayfs pulls straight from the registry, and then from that machine through Spegel.
func (p verifiedPull) withOverlayfs(t testing.TB) {
	if !p.needs(p.image+"/no-node", p.image+"/"+spegel) {
		return
	}
	first := p.measure(t, machineConfig{name: "no-node", snapshotter: overlayfs})
	if p.needs(p.image + "/" + spegel) {
		p.measure(t, machineConfig{name: spegel, snapshotter: overlayfs, member: first, spegel: true})
	}
}

// withEROFS pulls straight from the registry.
func (p verifiedPull) withEROFS(t testing.TB) {
	if p.needs(p.image + "/" + erofs) {
		fatalIf(t, p.images.addEROFSUtils(t.Context()))
		p.measure(t, machineConfig{name: erofs, snapshotter: erofs})
	}
}

// measure starts a machine, and records its time and CPU until the pod's first line.
func (p verifiedPull) measure(t testing.TB, config machineConfig) *labMachine {
	config.name, config.cri, config.programs = p.image+"/"+config.name, true, p.installed
	m, image := p.startMachine(t, config), p.layout(t, p.image)
	if m.spegel {
		p.connectSpegel(m, image)
	}
	p.settle(t, p.image)
	sent, cpu, began := p.origin.sent(t), m.cpu(t), time.Now()
	m.runImage(p.ref(p.image))
	p.record(m.name+"/time", time.Since(began).Seconds())
	p.record(m.name+"/cpu", m.cpu(t)-cpu)
	p.logProcesses(m)
	if copies := (p.origin.sent(t) - sent) * oneMB / float64(image.size); m.member != nil && copies > 0.05 {
		p.r.logf("%s also used the registry, which sent %.2f copies", m.name, copies)
	}
	mounts := strings.Count(m.ReadFile("/proc/1/mounts"), " erofs ")
	if m.snapshotter == ourSnapshotter && mounts < len(image.layers) {
		p.r.logf("%s has only %d mounts for %d layers", m.name, mounts, len(image.layers))
	}
	return m
}

// connectSpegel starts Spegel on m and on its member, and waits until m finds every layer of an image.
func (p verifiedPull) connectSpegel(m *labMachine, image imageDir) {
	peers := fmt.Sprintf("%s %s\n%s %[2]s\n", m.member.Addr, spegelPeers, m.Addr)
	for _, each := range []*labMachine{m.member, m} {
		each.WriteFile("/etc/hosts", each.ReadFile("/etc/hosts")+peers)
		startSpegelDaemon(each.Machine)
	}
	const head = `exec 3<>/dev/tcp/127.0.0.1/5000 && printf 'HEAD %s HTTP/1.0\r\n\r\n' "$0" >&3 && grep '200 OK' <&3`
	for _, layer := range image.layers {
		awaitSuccess(m.Machine, "bash", "-c", head, "/v2/app/blobs/sha256:"+layer+"?ns="+p.registry())
	}
}
