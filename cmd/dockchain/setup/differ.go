package setup

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

const (
	diffService  = "io.containerd.service.v1.diff-service"
	quotedDiffer = `"` + mountpaths.DifferName + `"`
)

// supportsDiffer reports whether containerd can have the differ. Some releases of 1.7 would not start with it.
func (c containerdConfig) supportsDiffer() bool {
	return checkVersion("containerd", c.version, 2, 0) == nil
}

// differPlugin returns the table for the mount service's differ, unless doc has one.
func differPlugin(doc map[string]any) (string, error) {
	address, _ := lookup(doc, "proxy_plugins", mountpaths.SnapshotterName, "address").(string)
	return missingTable(doc, []string{"proxy_plugins", mountpaths.DifferName}, map[string]any{
		"type":    "diff",
		"address": cmp.Or(address, mountpaths.DefaultSnapshotterSocket),
		// For an unpack entry without a differ, containerd picks one by platform. That must never be this one.
		"platform": "unknown/unknown",
	})
}

// HasDiffer reports whether the containerd under root is configured to give the layers of client, "docker" or
// "containerd", to the mount service's differ.
func HasDiffer(root, client string) (bool, error) {
	c, err := openContainerd(root)
	doc := c.merged(nil)
	if client == "docker" {
		return listsDiffer(doc), err
	}
	isOurs := func(entry any) bool { return lookup(entry, "differ") == mountpaths.DifferName }
	return slices.ContainsFunc(unpackEntries(doc), isOurs), err
}

// differListKey returns the key of the differs that containerd's diff service tries in turn.
func differListKey(doc map[string]any) []string {
	if version, _ := doc["version"].(int64); version < 2 && lookup(doc, "plugins", diffService) == nil {
		return []string{"plugins", "diff-service", "default"}
	}
	return []string{"plugins", diffService, "default"}
}

func listsDiffer(doc map[string]any) bool {
	return slices.Contains(stringList(lookup(doc, differListKey(doc)...)), mountpaths.DifferName)
}

// planDifferList puts the differ first in the diff service, through which Docker applies layers. Early starts also
// work without it.
func (c containerdConfig) planDifferList(p *Plan) error {
	const slower = "containerd still unpacks layers, which is slower than mounting them: "
	if !c.supportsDiffer() {
		p.note(slower + "repeat the setup with containerd 2.0 or later")
		return nil
	}
	key := differListKey(c.merged(nil))
	for _, f := range c.files {
		if f.path != c.path && lookup(f.doc, key...) != nil {
			p.note(slower+"move %s from %s to %s, and repeat the setup", tomlfile.FormatKey(key), f.path, c.path)
			return nil
		}
	}
	return p.edit(c.path, differListEditor{}, p.old)
}

// differListEditor adds the differ to the diff service's list, as a named block wherever that list is.
type differListEditor struct{}

func (differListEditor) added() []string { return []string{differBlock} }

func (differListEditor) add(text []byte) ([]byte, error) {
	doc, err := parseTOML(text)
	if err != nil || listsDiffer(doc) {
		return text, err
	}
	o, err := tomlfile.ParseOutline(text)
	if err != nil {
		return nil, err
	}
	const setting = "default = [" + quotedDiffer + `, "walking"]` + "\n"
	key := differListKey(doc)
	table := key[:len(key)-1]
	at, lines := len(o.Text), formatHeading(table)+setting
	if list, ok := o.Value(key); ok {
		at, lines = listStart(o, list), quotedDiffer+",\n"
	} else if heading, ok := o.Heading(table); ok {
		at, lines = o.LinesOf(heading).To, setting
	} else if lookup(doc, table...) != nil {
		return text, nil // a block does not fit into an inline table; doctor reports the missing differ
	}
	after := slices.Concat(o.Text[:at], formatBlock(differBlock, lines), o.Text[at:])
	return after, validateTOML(after)
}

var leadingDiffer = lazyregexp.New(`^\s*["']` + mountpaths.DifferName + `["']\s*,`)

// remove also works after a tool has dropped the markers. Without its service, a listed differ would fail all pulls.
func (differListEditor) remove(text, before []byte) ([]byte, error) {
	if bytes.Contains(text, []byte(differBlock)) {
		return namedBlock{marker: differBlock}.remove(text, before)
	}
	doc, docErr := parseTOML(text)
	o, err := tomlfile.ParseOutline(text)
	list, ok := o.Value(differListKey(doc))
	if !ok {
		return text, cmp.Or(docErr, err)
	}
	at := listStart(o, list)
	return slices.Concat(o.Text[:at], leadingDiffer().ReplaceAll(o.Text[at:], nil)), cmp.Or(docErr, err)
}
