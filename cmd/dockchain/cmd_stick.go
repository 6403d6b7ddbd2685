package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/lent"
)

// stickFile is the file that makes an OCI layout a stick.
const stickFile = "dockchain.json"

// writesStick reports whether the user asks for a stick, or exports into one.
func (o *fetchOptions) writesStick() bool {
	kind, path, _, ok := splitPath(o.export)
	return o.withSignatures || (ok && kind == "oci" && pathExists(filepath.Join(path, stickFile)))
}

// stickRequest returns the request for the flags, without targets, and the files that the node needs for it.
func (o *fetchOptions) stickRequest() (req api.StickExportRequest, places lent.Places, _ error) {
	usage := func(text string) error { return &usageError{err: errors.New(text), command: "dockchain fetch"} }
	plain, err := o.request("")
	if err != nil {
		return req, nil, err
	}
	kind, path, name, _ := splitPath(plain.Export)
	switch {
	case kind != "oci" && kind != "oci-archive":
		return req, nil, usage("--with-signatures needs --export oci:DIR or oci-archive:FILE; docker load reads that file too")
	case name != "":
		return req, nil, usage("the images of a stick keep their names, so --export takes none")
	case plain.Load || o.detach:
		return req, nil, usage("a stick cannot be combined with --load or --detach")
	}
	req = api.StickExportRequest{Export: plain.Export, Timeout: o.timeout}
	places = lent.Places{{Path: path, Write: true}}
	if o.since == "" {
		return req, places, nil
	}
	_, since, _, ok := splitPath(o.since)
	if !ok {
		since = expandTilde(o.since)
	}
	if req.Since, err = filepath.Abs(since); err != nil {
		return req, nil, err
	}
	if _, err := os.Stat(req.Since); err != nil {
		return req, nil, fmt.Errorf("--since: %w", wrapNoFile(err))
	}
	return req, append(places, lent.Place{Path: req.Since}), nil
}

// exportStick writes images to a stick.
func (o *fetchOptions) exportStick(ctx context.Context, g *global, images []namedImage) error {
	req, places, err := o.stickRequest()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(images, func(img namedImage) bool { return img.network != images[0].network }) {
		return &usageError{err: errors.New("these images are in several networks; write one stick for each"), command: "dockchain fetch"}
	}
	if places[0].Path == stdoutPath {
		g.ui.out = g.ui.err // reserve stdout for the stick
	}
	return g.withNodeOrTemp(ctx, o.tempNode, func(c *api.Client, _ bool) error {
		c = c.In(images[0].network)
		var errs []error
		for _, img := range images {
			name, err := g.expandName(ctx, c, bareFetched, img.name)
			if err != nil {
				errs = append(errs, img.wrap("exporting", err))
				continue
			}
			req.Targets = append(req.Targets, api.StickTarget{Name: name, Platform: cmp.Or(o.platform.value, img.platform)})
		}
		var res api.StickResult
		err := withLocation(ctx, c, places, func(c *api.Client) (err error) {
			show, stop := g.ui.progress()
			defer stop()
			res, err = c.ExportStick(ctx, req, show)
			return err
		})
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		return g.printStick(res, "exported", "exporting", errs)
	})
}

// isLayout reports whether an argument of pin names an OCI layout or archive. "oci:1" is an image, unless that file exists.
func isLayout(arg string) bool {
	kind, path, _, ok := splitPath(arg)
	if !ok {
		return false
	}
	if strings.HasPrefix(strings.ToLower(strings.TrimSpace(arg)), kind+":") {
		return pathExists(path) || isStream(path) || strings.ContainsAny(path, `/\`) || withoutExtension(path) != path
	}
	isPlainPath := filepath.IsAbs(arg) || strings.HasPrefix(arg, ".")
	return isPlainPath && isLayoutDir(path)
}

// importSticks imports the sticks or layouts in sources, in their order.
func (o pinOptions) importSticks(ctx context.Context, g *global, sources []string) error {
	usage := func(text string) error { return &usageError{err: errors.New(text), command: "dockchain pin"} }
	switch {
	case len(o.files) > 0 || slices.ContainsFunc(sources, func(arg string) bool { return !isLayout(arg) }):
		return usage("an import, --as and --allow-older take only oci:DIR, oci-archive:FILE or docker-archive:FILE")
	case o.follow || o.load || o.platform != "":
		return usage("an import pins all that the file has, and cannot be combined with --follow, --load or --platform")
	}
	for i, source := range sources {
		err := checkSourceExists(source)
		if err == nil {
			sources[i], err = absoluteSource(source)
		}
		if err != nil {
			return err
		}
	}
	return g.withNode(ctx, func(c *api.Client) error {
		var all api.StickResult
		var errs []error
		for _, source := range sources {
			err := withFiles(ctx, c, source, false, func(c *api.Client) error {
				show, stop := g.ui.progress()
				defer stop()
				res, err := c.ImportStick(ctx, api.StickImportRequest{Source: source, As: o.as, AllowOlder: o.allowOlder}, show)
				all.Images, all.Logs = append(all.Images, res.Images...), append(all.Logs, res.Logs...)
				all.Warnings = append(all.Warnings, res.Warnings...)
				return err
			})
			if err != nil {
				errs = append(errs, err)
			}
		}
		if len(errs) == len(sources) {
			return errors.Join(errs...)
		}
		for _, img := range all.Images {
			if img.Private && img.Error == "" {
				g.ui.note("%s needed a login, so it stays private, unless the setting open_in_outage names it", img.Ref)
			}
		}
		return g.printStick(all, "pinned", "importing", errs)
	})
}

// printStick prints what was done, and returns errs together with the failures in res. done and doing name the action.
func (g *global) printStick(res api.StickResult, done, doing string, errs []error) error {
	v := view{value: res, noWrap: true}
	fail := func(what, message, hint string) {
		errs = append(errs, &nameError{fmt.Errorf("%s %s: %s", doing, shorten(what, 200), message), hint})
	}
	for _, log := range res.Logs {
		if log.Error != "" {
			fail("the log of "+log.Name, log.Error, log.Hint)
			continue
		}
		v.lines = append(v.lines, fmt.Sprintf("log of %s  up to entry %d", log.Name, log.Entries-1))
	}
	for _, img := range res.Images {
		switch {
		case img.Error != "":
			fail(img.Ref, img.Error, img.Hint)
		case img.Older:
			v.lines = append(v.lines, "skipped "+img.Ref+"  a newer import has set this tag; --allow-older moves it back")
		default:
			parts := []string{done + " " + img.Ref, img.Digest, strings.Join(img.Platforms, ","), units.Bytes(img.Size)}
			if img.Omitted > 0 {
				parts = append(parts, "("+units.Bytes(img.Omitted)+" on an earlier stick)")
			}
			if img.Signatures > 0 {
				parts = append(parts, plural(img.Signatures, "attachment"))
			}
			if len(img.SignedBy) > 0 {
				parts = append(parts, "signed by "+joinWithAnd(img.SignedBy))
			}
			v.names = append(v.names, img.Ref)
			v.lines = append(v.lines, strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "  "))
		}
	}
	for _, warning := range res.Warnings {
		g.ui.note("warning: %s", warning)
	}
	return errors.Join(g.ui.print(v), joinPartial(errs, len(errs)+len(v.lines)))
}
