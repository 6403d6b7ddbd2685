package login

import (
	"fmt"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
)

const (
	// helperLoginTTL is how long a credential helper's login is reused. It limits the delay of a logout that changes
	// no file.
	helperLoginTTL = 30 * time.Second
	// A helper pauses after a run without a login, and between two runs that refusals cause. The pause is
	// helperPauseFactor times as long as the run, and at least minHelperPause. After a failure, it is minHelperPause.
	helperPauseFactor, minHelperPause = 30, 5 * time.Second
	// hungHelperWait is how long a lookup waits for a helper that hung in its last run. Public images wait too.
	hungHelperWait = 2 * time.Second
)

// Reader reads registry credentials from auth files and credential helpers. The zero value is ready to use.
type Reader struct {
	run func(name, server string) (Secret, error) // queries a credential helper; nil runs the real program

	mu     sync.Mutex // never held while a helper runs
	states *lru.LRU[string, *registryState]
}

// stateOf returns the state of the registry host. It starts a new one if the version of the auth files has changed.
func (r *Reader) stateOf(host, version string) *registryState {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.states == nil {
		r.states = lru.New[string, *registryState](maxTokens)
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

	lock    chan struct{} // held while a lookup waits for a helper, so that concurrent lookups share the run
	answers map[helperKey]helperAnswer
}

type helperKey struct {
	name, server string
	isAssigned   bool // credHelpers names it for this server, so it should have a login
}

type helperAnswer struct {
	secret     Secret
	err        error
	expires    time.Time
	renewAfter time.Time // before this time, a refusal does not run the helper again
	isRefused  bool
	hasHung    bool              // it failed, and took long to do so
	next       chan helperAnswer // the result of a run that no lookup waits for; may be nil
}

// queryHelper returns a credential helper's answer. It runs the helper unless the last answer is still valid.
func (s *registryState) queryHelper(key helperKey) (Secret, error) {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	a := s.answers[key]
	select {
	case a = <-a.next:
	default:
	}
	isRunning := a.next != nil
	isOutdated := a.isRefused || !time.Now().Before(a.expires)
	if !isRunning && isOutdated {
		a = s.renew(key, a)
	}
	s.answers[key] = a
	return a.secret, a.err
}

// renew returns the answer after last. If the helper hangs again, it returns last, and lets the run continue.
func (s *registryState) renew(key helperKey, last helperAnswer) helperAnswer {
	if !last.hasHung {
		return s.ask(key, last.isRefused)
	}
	last.next = make(chan helperAnswer, 1)
	go func() { last.next <- s.ask(key, false) }() // it ends after helperTimeout
	select {
	case a := <-last.next:
		return a
	case <-time.After(hungHelperWait):
		return last
	}
}

// ask runs a helper, and decides how long its answer is valid.
func (s *registryState) ask(key helperKey, afterRefusal bool) (a helperAnswer) {
	began := time.Now()
	a.secret, a.err = s.run(key.name, key.server)
	if a.err == nil && key.isAssigned && !a.secret.isSet() {
		a.err = fmt.Errorf("%w docker-credential-%s %w for %s", errHelper, key.name, ErrHelperHasNoLogin, key.server)
	}
	now := time.Now()
	pause := max(helperPauseFactor*now.Sub(began), minHelperPause)
	switch {
	case a.err != nil:
		a.expires = now.Add(minHelperPause)
		a.hasHung = now.Sub(began) > helperTimeout/2
	case a.secret.isSet():
		a.expires = now.Add(max(pause, helperLoginTTL))
	default:
		a.expires = now.Add(pause)
	}
	if afterRefusal {
		a.renewAfter = now.Add(pause)
	}
	return a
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
