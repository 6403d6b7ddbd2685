package main

import (
	"errors"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
)

// errBadProxy means that the --proxy URL is invalid. Its message omits the URL, which may contain a password.
var errBadProxy = errors.New("--proxy: use http://[USER:PASSWORD@]HOST:PORT, or the same with https or socks5; " +
	"percent-encode special characters in the password, such as %23 for #")

// proxyOptions are the settings for the node's outgoing HTTP requests.
type proxyOptions struct {
	url    string   // may contain a password, so it is never printed
	direct []string // hosts to reach without the proxy, in NO_PROXY syntax
}

// export passes the settings to setenv as the standard proxy variables. Only that way do they also reach libraries and
// credential helpers. It must run before the process's first outgoing request, because net/http reads them once.
func (o proxyOptions) export(setenv func(name, value string) error) error {
	variables := map[string]string{}
	if o.url != "" {
		u, err := parseProxyURL(o.url)
		if err != nil {
			return &usageError{err: err, command: "dockchain run"}
		}
		variables["HTTPS_PROXY"], variables["HTTP_PROXY"] = u.String(), u.String()
	}
	if len(o.direct) > 0 {
		variables["NO_PROXY"] = strings.Join(o.direct, ",")
	}
	var errs []error
	for name, value := range variables { // programs disagree on which case wins
		errs = append(errs, setenv(name, value), setenv(strings.ToLower(name), value))
	}
	return errors.Join(errs...)
}

// passwordWarning returns a warning if other users can read the proxy's password in the command line or the
// configuration file, and "" otherwise.
func (o proxyOptions) passwordWarning(args []string, file fileConfig) string {
	hasURL := func(s string) bool { return strings.Contains(s, o.url) }
	switch {
	case !strings.Contains(o.url, "@"):
	case slices.ContainsFunc(args, hasURL):
		return "other users can see the proxy's password with ps; use DOCKCHAIN_PROXY instead of --proxy"
	case hasURL(file.text("proxy")):
		if info, err := os.Stat(file.path); err == nil && info.Mode()&0o004 != 0 {
			return "the proxy's password is in a file that everybody may read; use DOCKCHAIN_PROXY, or restrict " +
				file.path
		}
	}
	return ""
}

// parseProxyURL parses [SCHEME://][USER:PASSWORD@]HOST[:PORT]. The default scheme is http.
func parseProxyURL(s string) (*url.URL, error) {
	if !strings.Contains(s, "://") {
		s = "http://" + s
	}
	u, err := url.Parse(strings.TrimSuffix(s, "/"))
	if err != nil || u.Hostname() == "" || u.Path+u.RawQuery+u.Fragment != "" ||
		!slices.Contains([]string{"http", "https", "socks5", "socks5h"}, u.Scheme) {
		return nil, errBadProxy
	}
	if _, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && err != nil {
		return nil, errBadProxy
	}
	return u, nil
}
