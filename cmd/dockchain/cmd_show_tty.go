package main

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// withTTYSummary adds to v a terminal header that says who signed the image s and whether the trust rules accept it.
// An accepted image also gets a footer with the pull command. The rows that list files are dropped unless files is
// true.
func (v view) withTTYSummary(ctx context.Context, g *global, c *api.Client, s api.Shown, files bool) view {
	by, t := signedOrSharedBy(s.Found)
	v.ttyHeader = []ttyLine{{toneBold, shortIDs(s.Ref), ""}}
	var checked api.Verified
	hasVerdict := false
	if !isOnlyCached(s.Found) { // verifying a cached image would ask its registry
		var err error
		checked, err = c.VerifyImage(ctx, api.VerifyRequest{Target: s.Ref, Quick: true}, nil)
		hasVerdict = err == nil
	}
	accepted := s.Revoked == ""
	switch {
	case !accepted:
		v.ttyHeader = append(v.ttyHeader, ttyLine{toneError, "refused", "  " + by + ", revoked: " + oneLine(s.Revoked)})
	case s.Cached != nil && s.Cached.Blocked:
		accepted = false
		v.ttyHeader = append(v.ttyHeader, ttyLine{toneError, "refused", "  " + by + ", blocked"})
	case !hasVerdict && s.Cached != nil && s.Cached.UnmetRules != "":
		v.ttyHeader = append(v.ttyHeader,
			ttyLine{toneWarn, "signatures missing", "  " + by},
			ttyLine{tonePlain, "  " + s.Cached.UnmetRules + " A pull looks for more, and fails without them.", ""})
	case !hasVerdict:
		v.ttyHeader = append(v.ttyHeader, ttyLine{t, by, ""})
	case checked.Verdict.Accepted:
		v.ttyHeader = append(v.ttyHeader, ttyLine{toneOK, "accepted", "  " + by})
		v.ttyHeader = append(v.ttyHeader, caveatTTYLines(checked.Verdict)...)
	default:
		accepted = false
		v.ttyHeader = append(v.ttyHeader, ttyLine{toneError, "refused", "  " + by})
		for _, r := range checked.Verdict.Reasons {
			if !r.OK {
				v.ttyHeader = append(v.ttyHeader, ttyLine{toneError, "  FAIL", "  " + r.Text})
			}
		}
	}
	if s.NoHolder {
		v.ttyHeader = append(v.ttyHeader, ttyLine{toneWarn, "no holder answers", ": peers cannot send this image now"})
	}
	v.ttyHeader = append(v.ttyHeader, ttyLine{})
	v.rows = slices.DeleteFunc(v.rows, func(row []string) bool {
		return slices.Contains([]string{"image", "revoked", "unmet rules", "available"}, row[0]) || (row[0] == "file" && !files)
	})
	switch {
	case accepted && s.NoHolder && s.Shared == nil:
		retry := g.commandLine("fetch " + s.Ref + " --detach")
		v.ttyFooter = []ttyLine{{}, {tonePlain, "To keep trying:", ""}, {tonePlain, retry, ""}}
	case accepted:
		v.ttyFooter = []ttyLine{{}, {tonePlain, g.pullCommand(ctx, c, s), ""}}
	}
	return v
}

// pullCommand returns the command to suggest for getting an image: docker pull if the node's registry is up, and
// "dockchain fetch --load" otherwise.
func (g *global) pullCommand(ctx context.Context, c *api.Client, s api.Shown) string {
	status, err := c.Status(ctx)
	if err != nil || status.Addresses.Registry == "" {
		return g.commandLine("fetch " + s.Ref + " --load")
	}
	ref := s.Ref
	if n := status.Private; n != nil && !n.First && !isOnlyCached(s.Found) { // without it, ref is in the first network
		ref = n.Name + "/" + ref
	}
	return "docker pull " + localName(status.Addresses.Registry) + "/" + ref
}

// localName replaces 127.0.0.1 in address with localhost.
func localName(address string) string { return strings.Replace(address, "127.0.0.1:", "localhost:", 1) }
