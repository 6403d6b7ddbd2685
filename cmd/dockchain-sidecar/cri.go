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
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/dockchains/dockchain/node/api/podcheck"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// checkTimeout lets a containerd that ignores the node run into the timeouts of its name servers.
const checkTimeout = time.Minute

var (
	errIgnored = errors.New("containerd ignores the node")
	errNoCRI   = errors.New("containerd has not loaded its CRI plugin")
)

// criClient is the path of containerd's socket. It calls Kubernetes' Container Runtime Interface,
// as the kubelet does. It does without the gRPC library, whose memory every machine would pay for three calls.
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
	switch err := c.callWithImage(ctx, "PullImage", podcheck.Image); {
	case err == nil:
		_ = c.callWithImage(ctx, "RemoveImage", podcheck.Image) // otherwise the kubelet collects it
		return nil
	case strings.Contains(err.Error(), "failed to resolve") && !strings.Contains(err.Error(), "https://127.0.0.1:"):
		return fmt.Errorf("%w: %w", errIgnored, err)
	default:
		return err
	}
}

// hasRuntime reports whether the running containerd has the runtime handler for early starts.
func (c criClient) hasRuntime(ctx context.Context) (bool, error) {
	const handlersField, nameField = 3, 1 // of StatusResponse and RuntimeHandler
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	status, err := c.call(ctx, "RuntimeService", "Status", nil)
	return slices.ContainsFunc(bytesFields(status, handlersField), func(handler []byte) bool {
		names := bytesFields(handler, nameField)
		return len(names) == 1 && string(names[0]) == mountpaths.SnapshotterName
	}), err
}

// bytesFields returns the values of a length-delimited field in a protobuf message, up to any malformed part.
func bytesFields(message []byte, field protowire.Number) (values [][]byte) {
	for {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return values
		}
		if number == field && kind == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tagSize:])
			values = append(values, value)
		}
		message = message[size:]
	}
}

// callWithImage calls a method whose request has an ImageSpec as its first field.
func (c criClient) callWithImage(ctx context.Context, method, image string) error {
	firstField := func(value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), value)
	}
	_, err := c.call(ctx, "ImageService", method, firstField(firstField([]byte(image))))
	return err
}

func (c criClient) call(ctx context.Context, service, method string, message []byte) ([]byte, error) {
	response, err := callGRPC(ctx, string(c), "runtime.v1."+service, method, message)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil, errNoCRI
	}
	return response, err
}

// callGRPC returns a method's response. See https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
func callGRPC(ctx context.Context, socket, service, method string, message []byte) ([]byte, error) {
	const frameHeader, statusOK, statusUnimplemented = 5, "0", "12"
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/"+service+"/"+method,
		bytes.NewReader(frame))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	transport := &http.Transport{
		Protocols:         new(http.Protocols),
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
	}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	res, err := transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, maxObjectSize))
	if err != nil {
		return nil, err
	}
	maps.Copy(res.Header, res.Trailer) // a failure may come without trailers
	reason, _ := url.PathUnescape(res.Header.Get("Grpc-Message"))
	switch res.Header.Get("Grpc-Status") {
	case statusOK:
		return body[min(frameHeader, len(body)):], nil
	case statusUnimplemented:
		return nil, fmt.Errorf("%w: %s", errors.ErrUnsupported, reason)
	}
	return nil, fmt.Errorf("%s: %s", method, cmp.Or(reason, res.Status))
}
