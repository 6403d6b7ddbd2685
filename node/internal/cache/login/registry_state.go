package login

import (
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
)

const (
	// helperLoginTTL is how long a credential helper's login is reused. It limits the delay of a logout that changes
	// no file.
	helperLoginTTL = 30 * time.Second
	// A helper pauses after a run without a login, and between two runs that refusals cause. The pause is
	// helperPauseFactor times as long as the run, and at least minHelperPause.
	helperPauseFactor, minHelperPause = 30, 5 * time.Second
)

// Reader reads registry credentials from auth files and credential helpers. The zero value is ready to use.
type Reader struct {
	run func(name, server string) (Secret, error) // queries a credential helper; nil runs the real program

	mu     sync.Mutex // never held while a helper runs
	states *cache.LRU[string, *registryState]
}

// stateOf returns the state of the registry host. It starts a new one if the version of the auth files has changed.
func (r *Reader) stateOf(host, version string) *registryState {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.states == nil {
		r.states = cache.New[string, *registryState](maxTokens)
	}
	host = parseAuthKey(host).host
	if s, ok := r.states.Get(host); ok && s.version == version {
		return s
	}
	s := &registryState{version: version, run: r.run, lock: make(chan struct{}, 1), answers: map[helperKey]helperAnswer{}}
	if s.run == nil {
		s.run = runHelper
	}
	r.states.Set(host, s)
	return s
}

// A registryState caches what the credential helpers answered for one registry, since the auth files last changed.
type registryState struct {
	version string
	run     func(name, server string) (Secret, error)

	lock    chan struct{} // held while a helper runs, so that concurrent lookups share the run
	answers map[helperKey]helperAnswer
}

type helperKey struct{ name, server string }

type helperAnswer struct {
	secret     Secret
	err        error
	expires    time.Time
	renewAfter time.Time // before this time, a refusal does not run the helper again
	isRefused  bool
}

// queryHelper returns a credential helper's answer. It runs the helper unless the last answer is still valid.
func (s *registryState) queryHelper(name, server string) (Secret, error) {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	key, began := helperKey{name, server}, time.Now()
	last := s.answers[key]
	if began.Before(last.expires) && !last.isRefused {
		return last.secret, last.err
	}
	var a helperAnswer
	a.secret, a.err = s.run(name, server)
	now := time.Now()
	pause := max(helperPauseFactor*now.Sub(began), minHelperPause)
	a.expires = now.Add(pause)
	if a.secret.isSet() {
		a.expires = now.Add(max(pause, helperLoginTTL))
	}
	if last.isRefused {
		a.renewAfter = now.Add(pause)
	}
	s.answers[key] = a
	return a.secret, a.err
}

// markRefused makes the next lookup run the helper that issued secret, unless that helper has issued another since.
func (s *registryState) markRefused(secret Secret) {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	secret.state = nil // as the helper returned it
	for key, a := range s.answers {
		if a.secret == secret && !time.Now().Before(a.renewAfter) {
			a.isRefused = true
			s.answers[key] = a
		}
	}
}
