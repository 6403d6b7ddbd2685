package main

import (
	"context"
	"errors"
	"fmt"
	"html"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newWebCommand(g *global) command {
	var printed bool
	cmd := &cobra.Command{
		Use:        "web",
		SuggestFor: []string{"ui", "dashboard"},
		Short:      "Open the node's web page in the browser",
		Long: `Open the node's web page in your browser, signed in.

There you can search for images, see who vouches for them and what they contain, fetch them, and
see what is on this disk and who the node is connected to. The page comes from your node and needs
no internet access.

The link works once, within a minute. The browser tab then stays signed in for 30 days or until
you close it. Without a browser, or with --print, the command prints the link. To open it from
another machine, use ssh -L 4780:127.0.0.1:4780 THIS-MACHINE.`,
		Example: `  dockchain web
  dockchain web --print`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runWeb(cmd.Context(), g, printed) },
	}
	cmd.Flags().BoolVar(&printed, "print", false, "print the link instead of opening it")
	return declare(cmd, onWholeNode, signsNothing, traits{})
}

func runWeb(ctx context.Context, g *global, printed bool) error {
	return g.withNode(ctx, func(c *api.Client) error {
		link, err := signInLink(ctx, c, g.network)
		if err != nil {
			return fmt.Errorf("asking for a link to the page: %w", err)
		}
		browser := browserCommand()
		if !printed && browser != nil {
			err := openPage(ctx, c, browser, link)
			if err == nil || ctx.Err() != nil {
				return err
			}
			g.ui.note("no browser opened the page (%v); open this link within a minute:", err)
			if link, err = signInLink(ctx, c, g.network); err != nil {
				return err
			}
		} else if !printed {
			g.ui.note("no browser found; open this link within a minute:")
		}
		return g.ui.print(view{value: link, names: []string{link.URL}, lines: []string{link.URL}})
	})
}

// signInLink returns a sign-in link whose page shows network, which c addresses. "" means the first.
func signInLink(ctx context.Context, c *api.Client, network string) (api.PageLink, error) {
	link, err := c.PageLink(ctx)
	if err != nil || network == "" {
		return link, err
	}
	link.URL += "&network=" + url.QueryEscape(network)
	_, err = c.Status(ctx) // it fails for an unknown network
	return link, err
}

// errNotOpened means that the sign-in link expired before a browser used it.
var errNotOpened = errors.New("it did not load the page")

// openPage opens the sign-in link in a browser and waits until it is used. Other users can see process arguments, so
// the link is passed in a private temporary file.
func openPage(ctx context.Context, c *api.Client, browser []string, link api.PageLink) error {
	file, err := writeRedirect(link.URL)
	if err != nil {
		return err
	}
	defer os.Remove(file)
	cmd := exec.Command(browser[0], append(browser[1:], file)...)
	if err := cmd.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		if err := cmd.Wait(); err != nil { // exit 0 may mean a hand-off to a running browser
			cancel(fmt.Errorf("%s: %w", browser[0], err))
		}
	}()
	opened, err := c.PageOpened(ctx, link)
	if err == nil && !opened {
		return errNotOpened
	}
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

// writeRedirect writes a temporary HTML file that redirects to link, and returns its path. It prefers the home
// directory, because snap and flatpak browsers cannot read /tmp or hidden directories.
func writeRedirect(link string) (_ string, err error) {
	dir, err := os.UserHomeDir()
	if err != nil {
		dir = os.TempDir()
	}
	f, err := os.CreateTemp(dir, "dockchain-page-*.html") // mode 0600
	if err != nil {
		if f, err = os.CreateTemp("", "dockchain-page-*.html"); err != nil {
			return "", err
		}
	}
	at := html.EscapeString(link)
	_, err = fmt.Fprintf(f, "<!doctype html>\n<meta charset=\"utf-8\">\n"+
		"<meta http-equiv=\"refresh\" content=\"0;url=%s\">\n"+
		"<title>dockchain</title>\n<a href=\"%s\">Open the page</a>\n", at, at)
	if err = errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return filepath.Abs(f.Name())
}

// browserCommand returns the command that opens a file in the user's browser. It returns nil without a display (ssh,
// containers) and for root, since browsers refuse to run as root.
func browserCommand() []string {
	if words := strings.Fields(os.Getenv("BROWSER")); len(words) > 0 {
		return words
	}
	switch runtime.GOOS {
	case "darwin":
		return []string{"open"}
	case "windows":
		return []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	if os.Geteuid() == 0 || (os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "") {
		return nil
	}
	if path, err := exec.LookPath("xdg-open"); err == nil {
		return []string{path}
	}
	return nil
}
