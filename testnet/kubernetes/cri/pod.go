package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	core "k8s.io/api/core/v1"
	cri "k8s.io/cri-api/pkg/apis/runtime/v1"
	"k8s.io/utils/ptr"
)

// The labels of a pod's sandbox.
const (
	nameLabel  = "name"
	graceLabel = "grace-seconds"
)

// startPod runs a pod's init containers and starts its other ones. It neither probes nor restarts them.
func (c client) startPod(ctx context.Context, file, login string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var pod core.Pod
	if err := json.Unmarshal(text, &pod); err != nil {
		return err
	}
	config := sandboxConfig(&pod, rand.Text())
	volumes := map[string]string{}
	for _, v := range pod.Spec.Volumes {
		if volumes[v.Name], err = createVolume(v, config.Metadata.Uid); err != nil {
			return fmt.Errorf("creating volume %s: %w", v.Name, err)
		}
	}
	sandbox, err := c.runtime.RunPodSandbox(ctx, &cri.RunPodSandboxRequest{
		Config:         config,
		RuntimeHandler: ptr.Deref(pod.Spec.RuntimeClassName, ""), // the chart's class has the name of its handler
	})
	if err != nil {
		return err
	}
	for i, container := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		err := c.startContainer(ctx, login, &cri.CreateContainerRequest{
			PodSandboxId:  sandbox.PodSandboxId,
			SandboxConfig: config,
			Config:        containerConfig(container, config.Linux.SecurityContext, volumes),
		})
		if err == nil && i < len(pod.Spec.InitContainers) {
			err = c.awaitSuccess(ctx, container.Name)
		}
		if err != nil {
			return fmt.Errorf("starting %s: %w", container.Name, err)
		}
	}
	return nil
}

func (c client) startContainer(ctx context.Context, login string, req *cri.CreateContainerRequest) error {
	if err := c.pullIfNotPresent(ctx, req.Config.Image.Image, login, req.SandboxConfig); err != nil {
		return err
	}
	created, err := c.runtime.CreateContainer(ctx, req)
	if err != nil {
		return err
	}
	_, err = c.runtime.StartContainer(ctx, &cri.StartContainerRequest{ContainerId: created.ContainerId})
	return err
}

// stopPod stops a pod's running containers, all at once, and removes it. It fails unless they exit with code 0.
func (c client) stopPod(ctx context.Context, name string) error {
	pods, err := c.runtime.ListPodSandbox(ctx, &cri.ListPodSandboxRequest{
		Filter: &cri.PodSandboxFilter{LabelSelector: map[string]string{nameLabel: name}},
	})
	if err != nil {
		return err
	}
	if len(pods.Items) != 1 {
		return fmt.Errorf("%d pods are named %s", len(pods.Items), name)
	}
	pod := pods.Items[0]
	grace, err := strconv.ParseInt(pod.Labels[graceLabel], 10, 64)
	if err != nil {
		return err
	}
	running, err := c.runtime.ListContainers(ctx, &cri.ListContainersRequest{Filter: &cri.ContainerFilter{
		PodSandboxId: pod.Id,
		State:        &cri.ContainerStateValue{State: cri.ContainerState_CONTAINER_RUNNING},
	}})
	if err != nil {
		return err
	}
	var stops sync.WaitGroup
	errs := make([]error, len(running.Containers))
	for i, container := range running.Containers {
		stops.Go(func() {
			req := &cri.StopContainerRequest{ContainerId: container.Id, Timeout: grace}
			if _, errs[i] = c.runtime.StopContainer(ctx, req); errs[i] == nil {
				errs[i] = c.awaitSuccess(ctx, container.Metadata.Name)
			}
		})
	}
	stops.Wait()
	_, err = c.runtime.RemovePodSandbox(ctx, &cri.RemovePodSandboxRequest{PodSandboxId: pod.Id})
	return errors.Join(append(errs, err)...)
}

// createVolume returns the machine's path of a volume, with the kubelet's owner and mode if it is new.
func createVolume(v core.Volume, uid string) (string, error) {
	switch {
	case v.EmptyDir != nil:
		dir := filepath.Join("/var/lib/kubelet/pods", uid, v.Name)
		return dir, errors.Join(os.MkdirAll(dir, 0o750), os.Chmod(dir, 0o777))
	case v.HostPath == nil:
		return "", errors.ErrUnsupported
	case ptr.Deref(v.HostPath.Type, "") == core.HostPathDirectoryOrCreate:
		return v.HostPath.Path, os.MkdirAll(v.HostPath.Path, 0o755)
	}
	_, err := os.Stat(v.HostPath.Path)
	return v.HostPath.Path, err
}
