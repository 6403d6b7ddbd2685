package main

import (
	"fmt"
	"os"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	cri "k8s.io/cri-api/pkg/apis/runtime/v1"
	"k8s.io/utils/ptr"
)

// firstHostID is the machine's user and group ID of root in a pod with a user namespace.
const firstHostID = 1 << 16

var propagations = map[core.MountPropagationMode]cri.MountPropagation{
	core.MountPropagationHostToContainer: cri.MountPropagation_PROPAGATION_HOST_TO_CONTAINER,
	core.MountPropagationBidirectional:   cri.MountPropagation_PROPAGATION_BIDIRECTIONAL,
}

// sandboxConfig translates a pod as the kubelet does. $CLUSTER_DNS is the address of the cluster's name server.
func sandboxConfig(pod *core.Pod, uid string) *cri.PodSandboxConfig {
	security := &cri.LinuxSandboxSecurityContext{
		NamespaceOptions: &cri.NamespaceOption{Pid: cri.NamespaceMode_CONTAINER},
		Privileged: slices.ContainsFunc(pod.Spec.Containers, func(c core.Container) bool {
			return c.SecurityContext != nil && ptr.Deref(c.SecurityContext.Privileged, false)
		}),
	}
	if !ptr.Deref(pod.Spec.HostUsers, true) {
		ids := []*cri.IDMapping{{HostId: firstHostID, Length: 1 << 16}}
		security.NamespaceOptions.UsernsOptions = &cri.UserNamespace{Mode: cri.NamespaceMode_POD, Uids: ids, Gids: ids}
	}
	if pod.Spec.HostNetwork {
		security.NamespaceOptions.Network = cri.NamespaceMode_NODE
	}
	seccomp := ptr.Deref(pod.Spec.SecurityContext, core.PodSecurityContext{}).SeccompProfile
	if seccomp != nil && seccomp.Type == core.SeccompProfileTypeRuntimeDefault {
		security.Seccomp = &cri.SecurityProfile{ProfileType: cri.SecurityProfile_RuntimeDefault}
	}
	grace := ptr.Deref(pod.Spec.TerminationGracePeriodSeconds, core.DefaultTerminationGracePeriodSeconds)
	config := &cri.PodSandboxConfig{
		Metadata:     &cri.PodSandboxMetadata{Name: pod.Name, Namespace: pod.Namespace, Uid: uid},
		Labels:       map[string]string{nameLabel: pod.Name, graceLabel: fmt.Sprint(grace)},
		Annotations:  pod.Annotations,
		LogDirectory: fmt.Sprintf("/var/log/pods/%s_%d", pod.Name, time.Now().UnixMilli()),
		Linux:        &cri.LinuxPodSandboxConfig{CgroupParent: "/pods/" + uid, SecurityContext: security},
	}
	if pod.Spec.DNSPolicy == core.DNSClusterFirstWithHostNet {
		config.DnsConfig = &cri.DNSConfig{
			Servers:  []string{os.Getenv("CLUSTER_DNS")},
			Searches: []string{pod.Namespace + ".svc.cluster.local", "svc.cluster.local", "cluster.local"},
			Options:  []string{"ndots:5"},
		}
	}
	return config
}

// containerConfig translates a container as the kubelet does. volumes maps names to the machine's paths.
func containerConfig(
	c core.Container, pod *cri.LinuxSandboxSecurityContext, volumes map[string]string,
) *cri.ContainerConfig {
	config := &cri.ContainerConfig{
		Metadata:   &cri.ContainerMetadata{Name: c.Name},
		Image:      &cri.ImageSpec{Image: c.Image},
		Command:    c.Command,
		Args:       c.Args,
		WorkingDir: c.WorkingDir,
		LogPath:    c.Name + "/0.log",
		Linux: &cri.LinuxContainerConfig{
			Resources:       &cri.LinuxContainerResources{MemoryLimitInBytes: c.Resources.Limits.Memory().Value()},
			SecurityContext: securityContext(ptr.Deref(c.SecurityContext, core.SecurityContext{}), pod),
		},
	}
	for _, e := range c.Env {
		config.Envs = append(config.Envs, &cri.KeyValue{Key: e.Name, Value: e.Value})
	}
	for _, m := range c.VolumeMounts {
		config.Mounts = append(config.Mounts, &cri.Mount{
			ContainerPath: m.MountPath,
			HostPath:      volumes[m.Name],
			Readonly:      m.ReadOnly,
			Propagation:   propagations[ptr.Deref(m.MountPropagation, core.MountPropagationNone)],
		})
	}
	return config
}

func securityContext(s core.SecurityContext, pod *cri.LinuxSandboxSecurityContext) *cri.LinuxContainerSecurityContext {
	caps := ptr.Deref(s.Capabilities, core.Capabilities{})
	return &cri.LinuxContainerSecurityContext{
		NamespaceOptions: pod.NamespaceOptions,
		Seccomp:          pod.Seccomp,
		Privileged:       ptr.Deref(s.Privileged, false),
		RunAsUser:        optional(s.RunAsUser),
		RunAsGroup:       optional(s.RunAsGroup),
		NoNewPrivs:       !ptr.Deref(s.AllowPrivilegeEscalation, true),
		ReadonlyRootfs:   ptr.Deref(s.ReadOnlyRootFilesystem, false),
		ReadonlyPaths:    []string{"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"},
		Capabilities:     &cri.Capability{AddCapabilities: names(caps.Add), DropCapabilities: names(caps.Drop)},
	}
}

func optional(n *int64) *cri.Int64Value {
	if n == nil {
		return nil
	}
	return &cri.Int64Value{Value: *n}
}

func names(capabilities []core.Capability) (list []string) {
	for _, c := range capabilities {
		list = append(list, string(c))
	}
	return list
}
