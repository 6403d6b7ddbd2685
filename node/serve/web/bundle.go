package web

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/dockchains/dockchain/node/serve/theme"
)

//go:embed page page.html
var sources embed.FS

// The page's ES modules, page/*.js, are bundled into one script. These patterns match their imports and exports. An
// import must name a module in the same directory:
//
//	import {make, sheet} from "./elements.js";
var (
	importRegexp = regexp.MustCompile(`(?m)^import \{[^}]*\} from "\./([a-z]+\.js)";\n`)
	exportRegexp = regexp.MustCompile(`(?m)^export `)
)

// bundleScript concatenates a module and its transitive imports, dependencies first. The modules share one scope, so
// their top-level names must be unique.
func bundleScript(files fs.FS, module string) ([]byte, error) {
	var out bytes.Buffer
	out.WriteString("(() => {\n\"use strict\";\n") // a function scope keeps the names apart from those of window
	seen := map[string]bool{}
	var add func(name string) error
	add = func(name string) error {
		if seen[name] {
			return nil
		}
		seen[name] = true
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return fmt.Errorf("reading a module of the page: %w", err)
		}
		for _, m := range importRegexp.FindAllSubmatch(text, -1) {
			if err := add(path.Join(path.Dir(name), string(m[1]))); err != nil {
				return err
			}
		}
		out.Write(exportRegexp.ReplaceAll(importRegexp.ReplaceAll(text, nil), nil))
		return nil
	}
	if err := add(module); err != nil {
		return nil, err
	}
	out.WriteString("})();\n")
	return out.Bytes(), nil
}

// bundleStyles joins the theme and the style sheets in dir, in the order of their names.
func bundleStyles(files fs.FS, dir string) ([]byte, error) {
	names, err := fs.Glob(files, path.Join(dir, "*.css"))
	if err != nil {
		return nil, fmt.Errorf("listing style sheets: %w", err)
	}
	var out strings.Builder
	out.WriteString(theme.CSS)
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, fmt.Errorf("reading a style sheet: %w", err)
		}
		out.Write(text)
	}
	return []byte(out.String()), nil
}
