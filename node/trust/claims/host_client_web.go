package claims

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/traffic/hosts"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const maxRedirects = 3

// webResponse is an HTTP response with up to nameproof.MaxFileSize+1 bytes of its body.
type webResponse struct {
	*http.Response
	body []byte
}

// get fetches a URL. It follows only HTTPS redirects on the same host, with or without "www.", and returns any other
// redirect as the response.
func (h *hostClient) get(ctx context.Context, address string) (webResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return webResponse{}, err
	}
	client := http.Client{Transport: h, CheckRedirect: func(next *http.Request, before []*http.Request) error {
		if len(before) > maxRedirects || next.URL.Scheme != "https" || next.URL.User != nil || siteName(next.URL) != siteName(req.URL) {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	res, err := client.Do(req)
	if err != nil {
		return webResponse{}, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, nameproof.MaxFileSize+1))
	return webResponse{res, body}, err
}

func siteName(u *url.URL) string {
	return strings.TrimPrefix(strings.TrimSuffix(strings.ToLower(u.Host), ":443"), "www.")
}

// queryFile fetches and parses the proof file at a URL. If the file does not exist, found is false and missing
// supplies the hint for the user.
func (h *hostClient) queryFile(ctx context.Context, address string, missing func(webResponse) string) (a checkResult, found bool) {
	p, err := h.get(ctx, address)
	if err != nil {
		return h.unreachableResult(address, err), true
	}
	said := fmt.Sprintf("%s answers %s", address, strings.TrimSpace(fmt.Sprint(p.StatusCode, " ", http.StatusText(p.StatusCode))))
	switch code := p.StatusCode; {
	case code == http.StatusOK:
		if a.author, err = nameproof.ParseAuthor(p.body); err != nil {
			a.problem = fmt.Sprintf("%s, but %v", said, err)
		}
	case code == http.StatusNotFound, code == http.StatusGone:
		return checkResult{problem: said + "; " + missing(p)}, false
	case code/100 == 3:
		a.problem = said + ", and redirects to another host or in a loop; serve the file at this address, or with www. before the domain"
	case code >= http.StatusInternalServerError, code == http.StatusTooManyRequests:
		a.problem, a.unreachable = said, true
	default:
		a.problem, a.unreachable = said+"; let everybody read the file, also programs", true
		a.isRefusal = code == http.StatusUnauthorized || code == http.StatusForbidden
	}
	return a, true
}

// queryGitHub reads the ownership proof of a GitHub account from the two repositories in which it may be published,
// and accepts neither if they differ. GitHub keeps serving a moved repository at its old address, so one of them may
// belong to a former holder of the account name.
func (h *hostClient) queryGitHub(ctx context.Context, name string) checkResult {
	hint := func(webResponse) string {
		return "commit the line to " + nameproof.Location(name) + ", and wait five minutes"
	}
	urls := nameproof.FileURLs(name)
	user, hasUser := h.queryFile(ctx, urls[0], hint)
	if user.unreachable {
		return user
	}
	org, hasOrg := h.queryFile(ctx, urls[1], hint)
	switch {
	case !hasOrg:
		return user
	case !hasUser, org.author == "":
		return org
	case user.author != "" && user.author != org.author:
		return checkResult{problem: fmt.Sprintf(
			"%s and %s name different authors; create both repositories, which ends GitHub's redirect to a former "+
				"holder of the name, and commit the same line to each", urls[0], urls[1])}
	}
	return user
}

// queryDomain fetches a domain's proof file, and checks whether the domain runs a registry. It skips that check unless
// the file names an author, so an unproven claim causes only one request.
func (h *hostClient) queryDomain(ctx context.Context, domain string) checkResult {
	a, _ := h.queryFile(ctx, nameproof.FileURLs(domain)[0], func(p webResponse) string {
		if strings.EqualFold(p.Header.Get("Server"), "github.com") {
			return "GitHub Pages hides .well-known; if you deploy from a branch, add an empty .nojekyll at its top; " +
				"with Actions, set include-hidden-files: true for upload-pages-artifact@v5"
		}
		return "put the file there"
	})
	if a.author == "" {
		return a
	}
	p, err := h.get(ctx, "https://"+domain+"/v2/")
	if err == nil {
		a.registry, err = p.isRegistry(a.author)
	}
	if err != nil {
		return h.unreachableResult("https://"+domain+"/v2/", err)
	}
	a.isNode = p.Header.Get(response.AuthorHeader) == string(a.author)
	if a.isNode {
		a.prefixes = typed.List(strings.Join(p.Header.Values(hosts.PrefixHeader), ","))
	}
	return a
}

// hasRegistry probes /v2/ to find out whether domain runs a registry.
func (h *hostClient) hasRegistry(ctx context.Context, domain string) (bool, error) {
	p, err := h.get(ctx, "https://"+domain+"/v2/")
	if err != nil {
		return false, err
	}
	return p.isRegistry("")
}

// isRegistry reports whether p is a registry's response to /v2/. The status alone is not enough, since many web servers
// serve their home page at every path. author is the domain's owner, or "" if not known yet. A node that serves her
// images does not count as a registry.
func (p webResponse) isRegistry(author ledger.AuthorID) (bool, error) {
	switch code, named := p.StatusCode, p.Header.Get(response.AuthorHeader); {
	case named != "" && (author == "" || named == string(author)): // the author's own dockchain node
		return false, nil
	case p.Header.Get("Docker-Distribution-Api-Version") != "":
		return true, nil
	case code == http.StatusUnauthorized:
		return p.Header.Get("Www-Authenticate") != "", nil
	case code == http.StatusOK:
		body := strings.TrimSpace(string(p.body))
		return body == "" || body == "true" || strings.HasPrefix(body, "{"), nil
	case code/100 == 3:
		return strings.HasSuffix(strings.TrimSuffix(p.Header.Get("Location"), "/"), "/v2"), nil
	case code >= http.StatusInternalServerError, code == http.StatusTooManyRequests:
		return false, fmt.Errorf("it answers %d", code)
	}
	return false, nil
}

// unreachableResult converts a failed request into a result with an explanation for the user.
func (h *hostClient) unreachableResult(address string, err error) checkResult {
	var invalid x509.CertificateInvalidError
	var unverified *tls.CertificateVerificationError
	var dns *net.DNSError
	var request *url.Error
	if errors.As(err, &request) {
		err = request.Err
	}
	why := fmt.Sprintf("%.300v; check that its server is running", err)
	switch {
	case errors.Is(err, errPrivateAddress):
		why = errPrivateAddress.Error()
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		why = fmt.Sprintf("its certificate has expired or is not valid yet (it ends on %s); "+
			"renew it, or correct this machine's clock", invalid.Cert.NotAfter.Format(time.DateOnly))
	case errors.As(err, &unverified):
		why = "its certificate is for another name, or from an authority that this machine does not trust; get one from a public authority"
	case errors.As(err, &dns) && dns.IsNotFound:
		why = "DNS does not know the host; check its spelling"
	case errors.Is(err, context.DeadlineExceeded):
		why = fmt.Sprintf("it did not answer within %v; check that its server is running", h.timeout)
	}
	return checkResult{
		unreachable: true,
		isRefusal:   errors.Is(err, errPrivateAddress) || errors.As(err, &unverified),
		problem:     fmt.Sprintf("cannot read %s: %s", address, why),
	}
}
