package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/dockchains/dockchain/internal/podcheck"
)

// checkTimeout lets a containerd that ignores the node run into the timeouts of its name servers.
const checkTimeout = time.Minute

var errIgnored = errors.New("containerd ignores the node")

// criClient is the path of containerd's socket. It calls the ImageService of Kubernetes' Container Runtime Interface,
// as the kubelet does. It does without the gRPC library, whose memory every machine would pay for two calls.
type criClient string

// instance returns a time that changes whenever containerd starts, or the zero time if there is no socket.
func (c criClient) instance() time.Time {
	info, err := os.Stat(string(c))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// checkPull pulls and removes the check image. It returns errIgnored if containerd looked for it only elsewhere.
func (c criClient) checkPull(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	switch err := c.call(ctx, "PullImage", podcheck.Image); {
	case err == nil:
		_ = c.call(ctx, "RemoveImage", podcheck.Image) // otherwise the kubelet collects it
		return nil
	case strings.Contains(err.Error(), "failed to resolve") && !strings.Contains(err.Error(), "https://127.0.0.1:"):
		return fmt.Errorf("%w: %w", errIgnored, err)
	default:
		return err
	}
}

// call calls a method whose request has an ImageSpec as its first field.
// See https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
func (c criClient) call(ctx context.Context, method, image string) error {
	firstField := func(value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), value)
	}
	message := firstField(firstField([]byte(image)))
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/runtime.v1.ImageService/"+method,
		bytes.NewReader(frame))
	if err != nil {
		return err
	}
	req.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	transport := &http.Transport{
		Protocols:         new(http.Protocols),
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", string(c))
		},
	}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	res, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if _, err := io.Copy(io.Discard, res.Body); err != nil {
		return err
	}
	maps.Copy(res.Header, res.Trailer) // a failure may come without trailers
	if res.Header.Get("Grpc-Status") == "0" {
		return nil
	}
	reason, _ := url.PathUnescape(res.Header.Get("Grpc-Message"))
	return fmt.Errorf("%s: %s", method, cmp.Or(reason, res.Status))
}
