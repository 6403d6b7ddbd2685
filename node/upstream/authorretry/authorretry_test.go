package authorretry

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestDo(t *testing.T) {
	busy, refused := errors.New("busy"), errors.New("refused")
	for _, c := range []struct {
		name     string
		failure  error
		failures int
		attempts int
		want     error
	}{
		{"busy twice", busy, 2, 3, nil},
		{"always busy", busy, 100, 1 + maxRetries, busy},
		{"refused", refused, 1, 1, refused},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts, began := 0, time.Now()
			err := Do(t.Context(), func(err error) bool { return errors.Is(err, busy) }, func() error {
				attempts++
				if attempts > c.failures {
					return nil
				}
				return c.failure
			})
			if !errors.Is(err, c.want) || attempts != c.attempts || time.Since(began) > 20*time.Second {
				t.Errorf("%s: got %v after %d attempts and %v, want %v after %d", c.name, err, attempts, time.Since(began), c.want, c.attempts)
			}
		})
	}
}
