package world

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/sockets"
)

// A session sends the requests of one pull.
type session struct {
	Client
	pull      *Pull
	registry  string
	ref       string // the tag or digest
	http      *http.Client
	endpoints []endpoint // in the order of asking
	tokens    sync.Map   // Authorization headers, by endpoint
}

// An endpoint is a repository at the node or the registry.
type endpoint struct{ server, repo, query string }

func newSession(c Client, p *Pull, name string) *session {
	repo, ref := splitName(name)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(c.machine.w.Registry.certificate)
	transport := &http.Transport{
		DialContext:     sockets.DialFunc(c.machine.Host, net.Dialer{}),
		TLSClientConfig: &tls.Config{RootCAs: roots},
	}
	if c.retries {
		transport.ResponseHeaderTimeout = headerTimeout
	}
	s := &session{Client: c, pull: p, ref: ref, http: &http.Client{Transport: transport}}
	s.registry = cmp.Or(hostOf(name), RegistryName)
	if c.node != nil {
		e := endpoint{server: "http://127.0.0.1:5000", repo: repo}
		if c.node != c.machine {
			e.server = fmt.Sprintf("http://%s:5000", c.node.Host.IP())
		} else if c.listener != "" {
			e.server = "http://" + c.listener
		} else if ca, err := os.ReadFile(c.node.Config.RegistryCA); err == nil {
			roots.AppendCertsFromPEM(ca)
			e.server = "https://127.0.0.1:5000"
		}
		if c.program == containerd && repo != withoutHost(repo) {
			e.repo, e.query = withoutHost(repo), "?ns="+s.registry
		}
		s.endpoints = append(s.endpoints, e)
	}
	if c.node == nil || c.fallback {
		s.endpoints = append(s.endpoints, endpoint{server: "https://" + s.registry, repo: withoutHost(repo)})
	}
	return s
}

// request is open, with a body that resumes if the client retries.
func (s *session) request(ctx context.Context, method, path, byteRange string) (*http.Response, error) {
	open := func(byteRange string) (*http.Response, error) { return s.open(ctx, method, path, byteRange) }
	res, err := open(byteRange)
	if err == nil && s.retries {
		res.Body = &resumingBody{ReadCloser: res.Body, reopen: open, offset: rangeStart(res)}
	}
	return res, err
}

// open returns the first successful response for a path in the repository, or the last error.
func (s *session) open(ctx context.Context, method, path, byteRange string) (res *http.Response, err error) {
	for _, e := range s.endpoints {
		url := e.server + "/v2/" + e.repo + "/" + path + e.query
		header := http.Header{"Accept": {ocispec.MediaTypeImageManifest, ocispec.MediaTypeImageIndex, "*/*"}}
		if byteRange != "" {
			header.Set("Range", byteRange)
		}
		if e.query != "" && !s.fallback {
			header.Set("Dockchain-Only", "1")
		}
		if res, err = s.sendWithRetries(ctx, e, method, url, header); err == nil {
			return res, nil
		}
	}
	return nil, fmt.Errorf("%s %.25s: %w", method, path, err)
}

// sendWithToken is send with the endpoint's token. After a 401, it gets a new token and tries once more.
// containerd does so a second time if that token is called invalid.
func (s *session) sendWithToken(ctx context.Context, e endpoint, method, url string, header http.Header) (*http.Response, error) {
	if token, ok := s.tokens.Load(e); ok {
		header.Set("Authorization", token.(string))
	}
	res, err := s.send(ctx, method, url, header)
	for _, reason := range []string{"Bearer ", "invalid_token"} {
		if refusal, ok := errors.AsType[*statusError](err); !ok || !strings.Contains(refusal.challenge, reason) {
			break
		}
		token, tokenErr := s.newToken(ctx)
		if tokenErr != nil {
			return nil, fmt.Errorf("%w: %w", errToken, tokenErr)
		}
		s.tokens.Store(e, token)
		header.Set("Authorization", token)
		if res, err = s.send(ctx, method, url, header); s.program != containerd {
			break
		}
	}
	return res, err
}

func (s *session) newToken(ctx context.Context) (string, error) {
	login := http.Request{Header: http.Header{}}
	if s.user != "" {
		login.SetBasicAuth(s.user, s.machine.w.currentPassword())
	}
	res, err := s.send(ctx, http.MethodGet, "https://"+s.registry+"/token", login.Header)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	var answer struct{ Token string }
	err = json.NewDecoder(res.Body).Decode(&answer)
	return "Bearer " + answer.Token, err
}

// send sends one request. Any status but 2xx is a *statusError.
func (s *session) send(ctx context.Context, method, url string, header http.Header) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, header)
	req.Header.Set("User-Agent", s.program)
	res, err := s.http.Do(req)
	if err != nil || res.StatusCode < 300 {
		return res, err
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body) // the status is enough
	text := strings.TrimSpace(res.Status + " " + string(body))
	return nil, &statusError{res.StatusCode, text, res.Header.Get("WWW-Authenticate")}
}

type statusError struct {
	status          int
	text, challenge string
}

func (e *statusError) Error() string { return e.text }
