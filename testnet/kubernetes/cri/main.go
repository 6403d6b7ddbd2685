// Command cri does the kubelet's work on a machine of testnet/internal/cluster, through containerd's Container Runtime
// Interface.
//
//	cri pull IMAGE [USER:PASSWORD]
//	cri remove IMAGE
//	cri start POD.json [USER:PASSWORD]
//	cri stop POD
//	cri exec CONTAINER COMMAND...
//	cri logs CONTAINER
//	cri pid CONTAINER
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	cri "k8s.io/cri-api/pkg/apis/runtime/v1"
)

func main() {
	log.SetFlags(0)
	endpoint := os.Getenv("CONTAINER_RUNTIME_ENDPOINT") // no default, which would be the real machine's containerd
	if len(os.Args) < 3 || endpoint == "" {
		log.Fatal("usage: CONTAINER_RUNTIME_ENDPOINT=unix://PATH cri COMMAND NAME [ARGUMENT...]")
	}
	conn, err := grpc.NewClient(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	c := client{cri.NewImageServiceClient(conn), cri.NewRuntimeServiceClient(conn)}
	if err := c.run(context.Background(), os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		log.Fatal(err)
	}
}

type client struct {
	images  cri.ImageServiceClient
	runtime cri.RuntimeServiceClient
}

func (c client) run(ctx context.Context, command, name string, args []string) error {
	switch command {
	case "pull":
		return c.pull(ctx, name, strings.Join(args, " "), nil)
	case "remove":
		_, err := c.images.RemoveImage(ctx, &cri.RemoveImageRequest{Image: &cri.ImageSpec{Image: name}})
		return err
	case "start":
		return c.startPod(ctx, name, strings.Join(args, " "))
	case "stop":
		return c.stopPod(ctx, name)
	case "exec":
		return c.exec(ctx, name, args)
	case "logs":
		return c.printLog(ctx, name)
	case "pid":
		return c.printPID(ctx, name)
	}
	return fmt.Errorf("unknown command %q", command)
}

// pull pulls an image for a pod, which may be nil. The pod's annotations select the snapshotter.
func (c client) pull(ctx context.Context, image, login string, pod *cri.PodSandboxConfig) error {
	req := &cri.PullImageRequest{Image: &cri.ImageSpec{Image: image}, SandboxConfig: pod}
	// containerd 2.3 prefers this field, which the kubelet sets with its feature gate RuntimeClassInImageCriApi.
	req.Image.RuntimeHandler = pod.GetAnnotations()["io.containerd.cri.runtime-handler"]
	if user, password, ok := strings.Cut(login, ":"); ok {
		req.Auth = &cri.AuthConfig{Username: user, Password: password}
	}
	_, err := c.images.PullImage(ctx, req)
	return err
}

func (c client) pullIfNotPresent(ctx context.Context, image, login string, pod *cri.PodSandboxConfig) error {
	status, err := c.images.ImageStatus(ctx, &cri.ImageStatusRequest{Image: &cri.ImageSpec{Image: image}})
	if err != nil || status.Image != nil {
		return err
	}
	return c.pull(ctx, image, login, pod)
}
