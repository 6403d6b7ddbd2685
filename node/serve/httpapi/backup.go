package httpapi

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

	"github.com/dockchains/dockchain/node/api"
)

// Backups writes a backup of the node, in the format that package node/upkeep/backup reads.
type Backups interface {
	Backup(ctx context.Context, w io.Writer, images api.BackupImages) error
}

func (s *server) backupsRoutes(mux *router) {
	if s.Backups != nil {
		mux.HandleFunc("GET /api/v1/backup", s.backup)
	}
	if s.LostBlobs != nil {
		mux.HandleFunc("GET /api/v1/lost-blobs", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.LostBlobs) })
	}
}

func (s *server) backup(w http.ResponseWriter, r *http.Request) {
	if err := authorizeKeyAccess(r.Context()); err != nil {
		writeError(w, err)
		return
	}
	images := api.KeptImages
	if q := r.URL.Query().Get("images"); q != "" {
		all, err := strconv.ParseBool(q)
		if err != nil {
			writeError(w, fmt.Errorf("%w: images must be true or false: %q", api.ErrBadRequest, q))
			return
		}
		images = api.BackupImages(strconv.FormatBool(all))
	}
	w.Header().Set("Content-Type", "application/x-tar")
	to := &deadlineWriter{w: w, rc: http.NewResponseController(w)}
	if err := s.Backups.Backup(r.Context(), to, images); err != nil {
		if to.begun {
			s.Log.Warn("a backup was not completed", "err", err)
			return // the archive itself reports the error to the reader
		}
		writeError(w, err)
	}
}

// deadlineWriter extends the write deadline before each write, so only a stalled reader times out.
type deadlineWriter struct {
	w     io.Writer
	rc    *http.ResponseController
	begun bool
}

func (p *deadlineWriter) Write(b []byte) (int, error) {
	p.begun = true
	_ = p.rc.SetWriteDeadline(time.Now().Add(writeTimeout)) // unsupported for in-process requests
	return p.w.Write(b)
}

type connKey struct{}

// withConn stores a request's connection in its context.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// authorizeKeyAccess returns ErrKeysAsked unless the caller could read the node's private keys anyway: this process,
// its user or root. Access to the socket or a token is not enough, because other users, programs and web pages may
// have those.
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
		return errors.Join(api.ErrKeysAsked, err)
	}
	return api.ErrKeysAsked
}
