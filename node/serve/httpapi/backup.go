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
	"github.com/dockchains/dockchain/node/api/health"
)

// Backups writes a backup of the node, in the format that package node/upkeep/backup reads.
type Backups interface {
	Backup(ctx context.Context, w io.Writer, images api.BackupImages) error
}

// Backups adds the routes that send a backup, and list the files that it would lack.
func (m *Mux) Backups(backups Backups, lostBlobs func(context.Context) (health.LostBlobs, error)) {
	handleNoInput(m, api.RouteLostBlobs, lostBlobs)
	handleRaw(m.routes, api.RouteBackup, func(w http.ResponseWriter, r *http.Request, p api.BackupParams) {
		m.sendBackup(w, r, backups, p.Images)
	})
}

func (m *Mux) sendBackup(w http.ResponseWriter, r *http.Request, backups Backups, images api.BackupImages) {
	if err := authorizeKeyAccess(r.Context()); err != nil {
		writeError(w, err)
		return
	}
	if images != api.KeptImages {
		all, err := strconv.ParseBool(string(images))
		if err != nil {
			writeError(w, fmt.Errorf("%w: images must be true or false: %q", api.ErrBadRequest, images))
			return
		}
		images = api.BackupImages(strconv.FormatBool(all))
	}
	w.Header().Set("Content-Type", "application/x-tar")
	to := &deadlineWriter{w: w, rc: http.NewResponseController(w)}
	if err := backups.Backup(r.Context(), to, images); err != nil {
		if to.begun {
			m.log.Warn("a backup was not completed", "err", err)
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
