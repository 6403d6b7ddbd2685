package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/upstream/push"
)

const (
	// parallelImages limits the images that are pushed at once.
	parallelImages = 4
	// readBackPatience is how long a registry may go on showing the previous log after a push.
	readBackPatience = 15 * time.Second
	// maxLogReads ends an upload that never settles, because the node keeps signing or the registry keeps going back.
	maxLogReads = 50
)

var errNotReadBack = errors.New("the registry has accepted the log, but does not show it to readers")

// An upload gives a registry what the node says that it lacks.
type upload struct {
	g         *global
	node      *api.Client
	namespace string
	mountFrom []string // repositories that may have the layers already
	open      func() (*push.Repository, error)
}

func (g *global) newUpload(c *api.Client, namespace string, mountFrom ...string) *upload {
	open := func() (*push.Repository, error) {
		return push.Open(registrykeeper.Repository(namespace), "dockchain/"+version())
	}
	return &upload{g: g, node: c, namespace: namespace, mountFrom: mountFrom, open: sync.OnceValues(open)}
}

// showWait says on a terminal what the command waits for, until stop is called.
func (u *upload) showWait() (stop func()) {
	u.g.ui.startSpinner("waiting for " + u.namespace)
	return u.g.ui.stopSpinner
}

// list has the node read the registry, and returns the first images that req asks for.
func (u *upload) list(ctx context.Context, req api.MissingUploadsRequest) (api.MissingUploads, error) {
	defer u.showWait()()
	req.Namespace = u.namespace
	return u.node.MissingUploads(ctx, req)
}

// content uploads list, which is the answer to req, and the lists that follow it. An image that fails does not stop the
// others, and becomes the refusal. Once several have failed, the registry is probably down, and the rest is left.
func (u *upload) content(ctx context.Context, req api.MissingUploadsRequest, list api.MissingUploads) (refusal, err error) {
	for failed := 0; ; {
		show, stop := u.g.ui.progressWithWait(elapsedMessage("uploading to " + u.namespace))
		failures := u.images(ctx, list.Images, parallelImages-failed, show)
		stop()
		if len(failures) > 0 && (ctx.Err() != nil || push.IsDenied(failures[0])) {
			return nil, failures[0]
		}
		if len(failures) > 0 {
			refusal, failed = cmp.Or(refusal, failures[0]), failed+len(failures)
		}
		if !list.More || failed >= parallelImages {
			return refusal, nil
		}
		req.Next = list.Next
		if list, err = u.list(ctx, req); err != nil {
			return refusal, err
		}
	}
}

// images pushes all, and returns the failures. It gives up after maxFailures.
func (u *upload) images(ctx context.Context, all []api.KeptImage, maxFailures int, show func(api.Progress)) (failures []error) {
	var mu sync.Mutex
	pushes, ctx := errgroup.WithContext(ctx)
	pushes.SetLimit(parallelImages)
	for _, img := range all {
		pushes.Go(func() error {
			err := u.push(ctx, img, show)
			if err == nil {
				return nil
			}
			if img.Release != "" {
				err = fmt.Errorf("uploading %s: %w", img.Release, err)
			}
			mu.Lock()
			defer mu.Unlock()
			failures = append(failures, err)
			if len(failures) < maxFailures {
				return nil
			}
			return err
		})
	}
	_ = pushes.Wait() // failures has its error
	return failures
}

// log uploads the log, and returns nil once everybody can read it and the proof of the claim.
func (u *upload) log(ctx context.Context) error {
	defer u.showWait()()
	if !u.g.hasTempNode { // which holds the lock
		unlock, err := lockDir(ctx, u.g.home) // another command's older log must not arrive after this one
		if err != nil {
			return err
		}
		defer unlock()
	}
	var pushed []byte
	var pushedAt time.Time
	backoff := retry.Backoff{Min: 200 * time.Millisecond, Max: 4 * time.Second}
	for reads := range maxLogReads {
		kept, err := u.node.KeptLog(ctx, api.KeptLogRequest{Namespace: u.namespace})
		missing := kept.Before
		if kept.Image != nil {
			missing = append(missing, *kept.Image)
		}
		switch {
		case err == nil && len(missing) == 0:
			return nil
		case err != nil && pushed == nil:
			return err
		case err == nil && !bytes.Equal(missing[len(missing)-1].Manifest, pushed):
			for _, img := range missing {
				if err := u.push(ctx, img, func(api.Progress) {}); err != nil {
					return err
				}
			}
			pushed, pushedAt = missing[len(missing)-1].Manifest, time.Now()
		case time.Since(pushedAt) > readBackPatience:
			return errors.Join(errNotReadBack, err)
		case !retry.Sleep(ctx, backoff.Delay(reads/2)):
			return ctx.Err()
		}
	}
	return errNotReadBack
}

func (u *upload) push(ctx context.Context, img api.KeptImage, report func(api.Progress)) error {
	repository, err := u.open()
	if err != nil {
		return err
	}
	out := push.Image{Tag: img.Tag, Manifest: img.Manifest, MountFrom: u.mountFrom}
	for _, b := range img.Blobs {
		blob := push.BlobOf(b.Data)
		if b.Data == nil {
			blob = push.Blob{Digest: b.Digest, Size: b.Size, Open: func() (io.ReadCloser, error) {
				file, err := u.node.OpenKeptBlob(ctx, b.Digest)
				return &uploadReader{file, api.Progress{Step: "upload", Item: b.Digest.String(), Total: b.Size}, report}, err
			}}
		}
		out.Blobs = append(out.Blobs, blob)
	}
	return repository.Push(ctx, out)
}

// An uploadReader reports how much of a blob has been read.
type uploadReader struct {
	io.ReadCloser
	progress api.Progress
	report   func(api.Progress)
}

func (r *uploadReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	r.progress.Done += int64(n)
	r.report(r.progress)
	return n, err
}

// uploadError adds to err how to complete the upload to namespace.
func uploadError(namespace string, err error) error {
	hint := "to complete the upload, run dockchain author claim " + namespace +
		"; to stop using it, dockchain config set keeper none"
	return &nameError{err, loginHint(namespace, err) + hint}
}

// loginHint returns the first part of a hint if err shows that no login may write to namespace, and otherwise "".
func loginHint(namespace string, err error) string {
	if !push.IsDenied(err) {
		return ""
	}
	return "log in with docker login or podman login as somebody who may push to " + registrykeeper.Repository(namespace) + "; "
}
