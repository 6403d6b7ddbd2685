package main

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"strings"
)

// runSecret creates a random Secret, unless it exists. The API server decides that, so the job needs no right to read.
func runSecret(ctx context.Context, o options, api apiServer, log *slog.Logger) error {
	namespace, name, _ := strings.Cut(o.secret, "/")
	secret := map[string]any{
		"metadata":   map[string]string{"name": name},
		"stringData": map[string]string{"secret": rand.Text() + rand.Text()},
	}
	untilDone(ctx, log.With("task", "create the site's secret"), func() error {
		err := api.submit(ctx, http.MethodPost, namespacePath(namespace)+"/secrets", secret)
		if errors.Is(err, errExists) {
			return nil
		}
		return err
	})
	return ctx.Err()
}
