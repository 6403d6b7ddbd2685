package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// completionTimeout limits how long shell completion waits for the node.
const completionTimeout = time.Second

// completion says what the shell offers for a command's arguments.
type completion int

const (
	offerNothing completion = iota
	offerFiles
	offerImages    // the images on this disk
	offerHubImages // the same, for a command that reads postgres:17 as an image of Docker Hub
)

func (g *global) addArgCompletion(c command) {
	switch {
	case c.ValidArgs != nil, c.ValidArgsFunction != nil, c.complete == offerFiles: // files are cobra's default
	case c.complete == offerNothing:
		c.ValidArgsFunction = cobra.NoFileCompletions
	default:
		c.ValidArgsFunction = g.completeImages
	}
}

// completeImages returns shell completions for begun, a partly typed name of a local image. It needs a running node.
func (g *global) completeImages(cmd *cobra.Command, args []string, begun string) (names []string, _ cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	if err := g.prepare(cmd); err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	_ = g.withNode(ctx, func(c *api.Client) error { // no node, no completions
		here, err := allImages(ctx, c, "")
		for _, i := range here.Images {
			names = append(names, imageCompletions(i.Ref, i.Cached, begun, g.commands[cmd].complete == offerHubImages)...)
		}
		return err
	})
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
}

// imageCompletions returns the names of an image that start with begun. cached may be nil. If short is set, Docker
// Hub's official images also match without their namespace.
func imageCompletions(ref string, cached *api.Cached, begun string, short bool) (names []string) {
	all := []string{ref}
	if cached != nil {
		for _, tag := range cached.Tags {
			all = append(all, cached.Repository+":"+tag)
		}
	}
	for _, name := range all {
		if short && !strings.HasPrefix(name, begun) {
			name = strings.TrimPrefix(name, hubLibrary)
		}
		if strings.HasPrefix(name, begun) {
			names = append(names, name)
		}
	}
	return names
}
