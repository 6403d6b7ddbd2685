package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"
)

// Backups writes what a backup has, as package node/backup reads it.
type Backups interface {
	Backup(ctx context.Context, w io.Writer, images bool) error
}

func (s *server) backupsRoutes(mux *router) {
	if s.Backups != nil {
		mux.HandleFunc("GET /api/v1/backup", s.backup)
	}
}

func (s *server) backup(w http.ResponseWriter, r *http.Request) {
	if err := authorizeKeyAccess(r.Context()); err != nil {
		writeError(w, err)
		return
	}
	images := false
	if q := r.URL.Query().Get("images"); q != "" {
		var err error
		if images, err = strconv.ParseBool(q); err != nil {
			writeError(w, fmt.Errorf("%w: images must be true or false: %q", ErrBadRequest, q))
			return
		}
	}
	w.Header().Set("Content-Type", "application/x-tar")
	to := &deadlineWriter{w: w, rc: http.NewResponseController(w)}
	if err := s.Backups.Backup(r.Context(), to, images); err != nil {
		if to.begun {
			s.Log.Warn("a backup was not completed", "err", err)
			return // who reads it was told in it
		}
		writeError(w, err)
	}
}

// deadlineWriter writes for as long as the reader reads.
type deadlineWriter struct {
	w     io.Writer
	rc    *http.ResponseController
	begun bool
}

func (p *deadlineWriter) Write(b []byte) (int, error) {
	p.begun = true
	_ = p.rc.SetWriteDeadline(time.Now().Add(writeTimeout)) // in process there is none
	return p.w.Write(b)
}

type connKey struct{}

// withConn lets handlers see by which connection a request came.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// authorizeKeyAccess lets those have the node's private keys who can read them anyway: this
// process, its user and root. Others may have been given the socket to use the node, and a
// token is for programs and pages.
func authorizeKeyAccess(ctx context.Context) error {
	switch c := ctx.Value(connKey{}).(type) {
	case nil:
		if ctx.Value(http.LocalAddrContextKey) == nil {
			return nil
		}
	case *net.UnixConn:
		user, known, err := userOf(c)
		if err == nil && (!known || user == 0 || user == os.Geteuid()) {
			return nil
		}
		return errors.Join(ErrKeysAsked, err)
	}
	return ErrKeysAsked
}

// Backup gives what a backup has, with images if asked; the caller closes it. Its end tells
// whether it is whole.
func (c *Client) Backup(ctx context.Context, images bool) (io.ReadCloser, error) {
	res, err := c.do(ctx, http.MethodGet, "backup?images="+strconv.FormatBool(images), nil)
	if errors.Is(err, ErrBadRequest) {
		return nil, errors.New("the running node is an older version that cannot make backups: restart it with this program")
	}
	if err != nil {
		return nil, err
	}
	return &archiveBody{ctx, res.Body}, nil
}

type archiveBody struct {
	ctx context.Context
	io.ReadCloser
}

func (b *archiveBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = truncatedError(b.ctx, err)
	}
	return n, err
}
