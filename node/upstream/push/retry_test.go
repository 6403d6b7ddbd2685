package push

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/upstream/authorretry"
)

var kinds = []string{"ping", "token", "HEAD", "POST", "PATCH", "PUT", "manifest"}

func reset(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func cutAnswer(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodHead {
		w.Header().Set("Content-Length", "100")
		_ = http.NewResponseController(w).Flush()
	}
	panic(http.ErrAbortHandler)
}

func TestEveryRequestSurvivesOneFault(t *testing.T) {
	answers := map[string]http.HandlerFunc{"429": status(429), "503": status(503), "reset": reset, "cut": cutAnswer}
	for _, kind := range kinds {
		for name, answer := range answers {
			run(t, kind+"/"+name, func(t *testing.T, f *fake) {
				f.fail(kind, 1, answer)
				f.mustPush(f.open(), f.image(1, 1))
			})
		}
		run(t, kind+"/lost answer", func(t *testing.T, f *fake) {
			f.fail(kind, 1, func(w http.ResponseWriter, r *http.Request) {
				f.serve(httptest.NewRecorder(), r)
				w.WriteHeader(http.StatusBadGateway)
			})
			f.mustPush(f.open(), f.image(1, 1))
			f.wantCounts(map[string]int{"PUT": 1})
		})
	}
}

func TestExpiredToken(t *testing.T) {
	for kind, times := range map[string]int{"HEAD": 1, "POST": 1, "PATCH": 3, "PUT": 3, "manifest": 3} {
		run(t, kind, func(t *testing.T, f *fake) {
			f.fail(kind, times, func(w http.ResponseWriter, r *http.Request) {
				f.expireTokens()
				f.serve(w, r)
			})
			f.mustPush(f.open(), f.image(1, 1))
			want := map[string]int{"token": times + 1, "POST": 1, "PATCH": 1}
			want[kind] = times + 1
			f.wantCounts(want)
		})
	}
}

func TestLastingFaults(t *testing.T) {
	for _, kind := range kinds {
		for code, want := range map[int]int{400: 1, 403: 1, 413: 1, 429: 6, 500: 6} {
			if (kind == "HEAD" || kind == "ping") && code == http.StatusForbidden {
				continue // a denied check for the blob does not end the upload
			}
			run(t, kind+"/"+http.StatusText(code), func(t *testing.T, f *fake) {
				f.fail(kind, always, status(code))
				if err := f.open().Push(t.Context(), f.image(1, 1)); answerOf(err).Status != code {
					t.Errorf("Push = %v, want status %d", err, code)
				}
				f.wantCounts(map[string]int{kind: want})
			})
		}
	}
}

func TestOneRequestASecond(t *testing.T) {
	run(t, "concurrent images", func(t *testing.T, f *fake) {
		limit := rate.NewLimiter(1, 1)
		f.setFault(func(_ string, w http.ResponseWriter, r *http.Request) bool {
			isLimited := !limit.Allow()
			if isLimited {
				status(http.StatusTooManyRequests)(w, r)
			}
			return isLimited
		})
		r := f.open()
		var pushes sync.WaitGroup
		for i := range 4 {
			pushes.Go(func() { f.mustPush(r, f.image(5*i, 5*i+4)) })
		}
		pushes.Wait()
	})
}

// wantSilence checks that err is a timeout, and that it came within limit of the virtual time start.
func wantSilence(t *testing.T, err error, start time.Time, limit time.Duration) {
	t.Helper()
	if took := time.Since(start); !errors.Is(err, errSilent) || took > limit {
		t.Errorf("Push = %v after %s, want a timeout within %s", err, took, limit)
	}
}

func TestSilence(t *testing.T) {
	for _, kind := range kinds {
		run(t, kind, func(t *testing.T, f *fake) {
			f.fail(kind, always, silence)
			img, start := f.image(1, 1), time.Now()
			img.Blobs = []Blob{BlobOf([]byte("log"))}
			wantSilence(t, f.open().Push(t.Context(), img), start, authorretry.AnswerTimeout)
			f.wantCounts(map[string]int{kind: 1})
		})
	}
	for _, kind := range []string{"ping", "token", "HEAD", "POST"} {
		run(t, "concurrent images/"+kind, func(t *testing.T, f *fake) {
			f.fail(kind, always, silence)
			r, start := f.open(), time.Now()
			var pushes sync.WaitGroup
			for i := range 4 {
				pushes.Go(func() { wantSilence(t, r.Push(t.Context(), f.image(9*i, 9*i+8)), start, time.Minute) })
			}
			pushes.Wait()
			f.setFault(nil)
			f.mustPush(r, f.image(1, 1))
		})
	}
	run(t, "in a token's body", func(t *testing.T, f *fake) {
		f.fail("token", always, func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			silence(w, r)
		})
		start := time.Now()
		wantSilence(t, f.open().Push(t.Context(), f.image(1, 1)), start, authorretry.AnswerTimeout)
	})
	for _, kind := range []string{"PATCH", "PUT"} {
		run(t, "a layer may take longer/"+kind, func(t *testing.T, f *fake) {
			f.fail(kind, always, func(w http.ResponseWriter, r *http.Request) {
				time.Sleep(layerTimeout - time.Second)
				f.serve(w, r)
			})
			f.mustPush(f.open(), f.image(1, 1))
		})
	}
	run(t, "a slow source is none", func(t *testing.T, f *fake) {
		img := f.image(1, 1)
		open := img.Blobs[0].Open
		img.Blobs[0].Open = func() (io.ReadCloser, error) {
			body, err := open()
			return slowReader{body}, err
		}
		f.mustPush(f.open(), img)
	})
	run(t, "an interruption ends the wait", func(t *testing.T, f *fake) {
		f.fail("POST", always, silence)
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		if err := f.open().Push(ctx, f.image(1, 9)); !errors.Is(err, context.Canceled) {
			t.Errorf("Push = %v, want %v", err, context.Canceled)
		}
	})
}

type slowReader struct{ io.ReadCloser }

func (r slowReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if n > 0 {
		time.Sleep(layerTimeout + time.Second)
	}
	return n, err
}
