package engine

import (
	"context"
	"io"
	"io/fs"
	"net"

	contentapi "github.com/containerd/containerd/api/services/content/v1"
	"github.com/opencontainers/go-digest"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

// A contentStore reads single blobs of the containerd image store.
//
// It uses containerd's content service, which the Engine offers read-only to docker buildx under POST /grpc. So it
// needs no other address or permission than the rest of the API, and changes nothing in the Engine.
type contentStore struct {
	conn *grpc.ClientConn
	api  contentapi.ContentClient
}

// openContentStore returns the Engine's content store, which connects at its first use.
func (e *Engine) openContentStore() (*contentStore, error) {
	conn, err := grpc.NewClient("passthrough:///docker",
		grpc.WithTransportCredentials(insecure.NewCredentials()), // the Engine's connection has TLS if it needs it
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return e.api.DialHijack(ctx, "/grpc", "h2c", nil)
		}))
	if err != nil {
		return nil, err
	}
	return &contentStore{conn: conn, api: contentapi.NewContentClient(conn)}, nil
}

func (s *contentStore) Close() error { return s.conn.Close() }

// stat returns the size of a blob, or fs.ErrNotExist.
func (s *contentStore) stat(ctx context.Context, d digest.Digest) (int64, error) {
	got, err := s.api.Info(ctx, &contentapi.InfoRequest{Digest: d.String()})
	if status.Code(err) == codes.NotFound {
		return 0, fs.ErrNotExist
	}
	return got.GetInfo().GetSize(), err
}

// open is a transport.BlobOpener.
func (s *contentStore) open(ctx context.Context, d digest.Digest) (io.ReadCloser, int64, error) {
	size, err := s.stat(ctx, d)
	if err != nil {
		return nil, 0, err
	}
	ctx, cancel := context.WithCancel(ctx)
	request := func() (contentapi.Content_ReadClient, error) {
		return s.api.Read(ctx, &contentapi.ReadContentRequest{Digest: d.String()})
	}
	return &contentReader{request: request, cancel: cancel}, size, nil
}

// A contentReader reads one blob from a content service. It requests the blob at the first Read.
type contentReader struct {
	request func() (contentapi.Content_ReadClient, error)
	cancel  context.CancelFunc
	stream  contentapi.Content_ReadClient
	unread  []byte // the rest of the last message
}

func (r *contentReader) Read(p []byte) (n int, err error) {
	if r.stream == nil {
		if r.stream, err = r.request(); err != nil {
			return 0, err
		}
	}
	for len(r.unread) == 0 {
		message, err := r.stream.Recv()
		if err != nil {
			return 0, err
		}
		r.unread = message.GetData()
	}
	n = copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *contentReader) Close() error {
	r.cancel()
	return nil
}
