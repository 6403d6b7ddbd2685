package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// maxReadmeSize bounds a README, in bytes of UTF-8.
const maxReadmeSize = 64 << 10

var (
	// errReadmeTooLarge means that a README exceeds maxReadmeSize.
	errReadmeTooLarge = fmt.Errorf("the README is too large: the limit is %d bytes", maxReadmeSize)
	errReadmeEmpty    = &usageError{err: errors.New("the README is empty"), command: "dockchain publish"}
)

// readReadme reads the --readme file called name, or stdin for "-", and converts it to UTF-8. It keeps trailing
// spaces, which are significant in Markdown. source is where the image is read from; it is an error if both use stdin.
func readReadme(stdin io.Reader, name, source string) (string, error) {
	if name == "" {
		return "", nil
	}
	if name == "-" && isTerminal(os.Stdin) {
		return "", &usageError{err: errors.New("--readme - would read from the terminal: name a file, or pipe one in"), command: "dockchain publish"}
	}
	if _, path, _, ok := splitPath(source); name == "-" && ok && (path == "-" || path == stdinPath) {
		return "", &usageError{err: errors.New("standard input already has the image: name a file with --readme"), command: "dockchain publish"}
	}
	text, err := readDocument(stdin, name)
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", name, err)
	}
	return text, nil
}

func readDocument(stdin io.Reader, name string) (string, error) {
	in, err := openFile(stdin, name)
	if err != nil {
		return "", err
	}
	defer in.Close()
	const maxBytes = 2*maxReadmeSize + 2 // allow for UTF-16 with a byte order mark
	b, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	if err != nil {
		return "", err
	}
	if len(b) > maxBytes {
		return "", filetype.Explain(b, errReadmeTooLarge)
	}
	text, err := typed.Decode(b)
	switch {
	case err != nil:
		return "", err
	case len(text) > maxReadmeSize:
		return "", errReadmeTooLarge
	case oneLine(text) == "":
		return "", errReadmeEmpty
	}
	return text, nil
}

// runReadme prints the README of an image, and nothing else.
func runReadme(ctx context.Context, g *global, target string) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.Readme(ctx, target)
		if err == nil {
			g.ui.warnBehind(res.Behind)
			v := view{value: res, names: []string{res.Digest}, text: res.Text}
			if g.ui.isTableOnTerminal() {
				v.text, v.lines = "", quoteDocument("", strings.TrimSuffix(res.Text, "\n"))
			}
			return g.ui.print(v)
		}
		if s, serr := c.Show(ctx, target); isOnlyCached(s.Found) {
			err = &nameError{
				fmt.Errorf("%w: a cached image has no README", api.ErrNotFound),
				"dockchain show " + s.Ref + " shows what is known about the image",
			}
		} else if errors.Is(err, api.ErrNotFound) && serr == nil && s.Readme == nil {
			err = &noPeersError{
				err,
				"dockchain show " + s.Ref + " shows what is known about the image; " +
					"its author can add a README with dockchain publish --readme FILE",
			}
		} else {
			err = g.wrapNoPeers(ctx, c, target, err)
		}
		return fmt.Errorf("showing the README of %s: %w", shorten(target, 80), err)
	})
}
