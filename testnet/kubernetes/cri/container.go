package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	cri "k8s.io/cri-api/pkg/apis/runtime/v1"
)

// status returns the status of the newest container with the given name.
func (c client) status(ctx context.Context, name string) (*cri.ContainerStatusResponse, error) {
	list, err := c.runtime.ListContainers(ctx, &cri.ListContainersRequest{})
	if err != nil {
		return nil, err
	}
	var newest *cri.Container
	for _, container := range list.Containers {
		if container.Metadata.Name == name && container.CreatedAt > newest.GetCreatedAt() {
			newest = container
		}
	}
	if newest == nil {
		return nil, fmt.Errorf("no container is named %s", name)
	}
	return c.runtime.ContainerStatus(ctx, &cri.ContainerStatusRequest{ContainerId: newest.Id, Verbose: true})
}

// awaitSuccess waits until a container has exited, and returns an error unless its exit code is 0.
func (c client) awaitSuccess(ctx context.Context, name string) error {
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		switch s, err := c.status(ctx, name); {
		case err != nil:
			return err
		case s.Status.ExitCode != 0:
			return fmt.Errorf("%s ended with exit code %d: %s", name, s.Status.ExitCode, s.Status.Reason)
		case s.Status.State == cri.ContainerState_CONTAINER_EXITED:
			return nil
		}
	}
}

func (c client) exec(ctx context.Context, name string, command []string) error {
	s, err := c.status(ctx, name)
	if err != nil {
		return err
	}
	result, err := c.runtime.ExecSync(ctx, &cri.ExecSyncRequest{ContainerId: s.Status.Id, Cmd: command})
	if err != nil {
		return err
	}
	if result.ExitCode != 0 {
		return fmt.Errorf("exit code %d:\n%s%s", result.ExitCode, result.Stdout, result.Stderr)
	}
	_, err = os.Stdout.Write(result.Stdout)
	return err
}

func (c client) printLog(ctx context.Context, name string) error {
	s, err := c.status(ctx, name)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(s.Status.LogPath)
	if err != nil {
		return err
	}
	_, err = os.Stdout.Write(text)
	return err
}

func (c client) printPID(ctx context.Context, name string) error {
	s, err := c.status(ctx, name)
	if err != nil {
		return err
	}
	var info struct{ PID int }
	if err := json.Unmarshal([]byte(s.Info["info"]), &info); err != nil {
		return err
	}
	if info.PID == 0 {
		return fmt.Errorf("%s is not running", name)
	}
	_, err = fmt.Print(info.PID)
	return err
}
