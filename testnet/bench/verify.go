package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

const (
	verifyImages = 8
	verifySize   = 128 << 20
)

// verifyRows returns the benchmark row for verifying all images in Docker. Both dockchain and the baseline export and
// hash every byte once.
func verifyRows() []plannedRow {
	return []plannedRow{{
		name: "verify/all", what: "verify --all, beside docker save of the same images into sha256", unit: elapsed,
		ours: "verify/" + ours, who: "docker save + sha256", peer: "verify/hash", aim: &aim{ratio: true, bound: 1.2},
	}}
}

// verifyDocker loads test images into the Docker Engine, and times the verification of all the Engine's images.
func (r *rig) verifyDocker(ctx context.Context, s series) (err error) {
	n, err := r.startNode(ctx, "verify")
	if err != nil {
		return err
	}
	defer n.remove()
	for i := range verifyImages {
		name := fmt.Sprintf("%s/verify:%d", r.network, i)
		defer func() {
			err = errors.Join(err, exec.CommandContext(context.WithoutCancel(ctx), "docker", "rmi", name).Run())
		}()
		if err := loadDockerImage(ctx, name, 4, verifySize); err != nil {
			return fmt.Errorf("loading an image: %w", err)
		}
	}
	for range r.rounds + 1 {
		began := time.Now()
		all, err := n.VerifyAll(ctx, func(api.Progress) {})
		if err != nil {
			return fmt.Errorf("verifying: %w", err)
		}
		took := time.Since(began)
		if i := slices.IndexFunc(all.Images, func(img api.Checked) bool { return img.State == "unread" }); i >= 0 {
			return fmt.Errorf("%s: %s", all.Images[i].ID, all.Images[i].Why)
		}
		s.add("verify/"+ours, float64(took.Milliseconds()))
		if took, err = hashImages(ctx); err != nil {
			return err
		}
		s.add("verify/hash", float64(took.Milliseconds()))
	}
	return nil
}

// hashImages times hashing the output of docker save for all images.
func hashImages(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	list, err := exec.CommandContext(ctx, "docker", "images", "-q", "--no-trunc").Output()
	if err != nil {
		return 0, fmt.Errorf("listing images: %w", err)
	}
	ids := strings.Fields(string(list))
	slices.Sort(ids)
	cmd := exec.CommandContext(ctx, "docker", append([]string{"save"}, slices.Compact(ids)...)...)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err != nil {
		return 0, err
	}
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{sha256.New()}, struct{ io.Reader }{out}, make([]byte, 256<<10))
	if err := errors.Join(err, cmd.Wait()); err != nil {
		return 0, fmt.Errorf("docker save: %w: %s", err, bytes.TrimSpace(said.Bytes()))
	}
	return time.Since(began), nil
}
