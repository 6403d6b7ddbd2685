package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/trust/archive"
	"github.com/dockchains/dockchain/testnet/released"
)

// What releases promised of commands stands in testnet/released.
const promises = "../../testnet/released/testdata/"

// Every command still has its flags, whether help shows them or not.
func TestReleasedCommands(t *testing.T) {
	t.Parallel()
	const file = promises + "commands.txt"
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	promised := map[string][]string{}
	for line := range strings.Lines(string(b)) {
		name, flags, ok := strings.Cut(line, ":")
		if !ok {
			t.Fatalf("no command in %q", line)
		}
		cmd, rest, err := root.Find(strings.Fields(name))
		if err != nil || len(rest) > 0 {
			t.Errorf("dockchain %s is gone: %v", name, err)
			continue
		}
		cmd.InitDefaultHelpFlag()
		cmd.InitDefaultVersionFlag()
		promised[name] = strings.Fields(flags)
		for _, flag := range promised[name] {
			if cmd.Flag(strings.TrimPrefix(flag, "--")) == nil {
				t.Errorf("dockchain %s has no %s any more", name, flag)
			}
		}
	}
	if len(promised) == 0 {
		t.Error("no commands were looked for")
	}
	if *update && !t.Failed() {
		addCommands(promised, root)
		var b []byte
		for _, name := range slices.Sorted(maps.Keys(promised)) {
			slices.Sort(promised[name])
			b = fmt.Appendf(b, "%s: %s\n", name, strings.Join(slices.Compact(promised[name]), " "))
		}
		if err := os.WriteFile(file, b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// addCommands adds a command and all below it, with their flags.
func addCommands(to map[string][]string, cmd *cobra.Command) {
	if cmd.IsAdditionalHelpTopicCommand() {
		return
	}
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	add := func(f *pflag.Flag) { to[name] = append(to[name], "--"+f.Name) }
	cmd.InheritedFlags().VisitAll(add)
	cmd.Flags().VisitAll(add)
	for _, below := range cmd.Commands() {
		addCommands(to, below)
	}
}

// realOutput are commands that a node on the data of a release answers, in this order;
// words in capitals stand for an id and for paths.
var realOutput = []string{
	"version", "status", "peers", "search one", "show me/one:2", "verify me/one:2", "fetch me/one:2", "publish oci:LAYOUT --as me/five:1",
	"alias add friend AUTHOR", "alias ls", "limits", "pulls", "pin me/one:2", "pin ls", "gc --dry-run",
	"repo ls", "repo show plain/four", "repo set plain/four --publish-on-push=false", "stats", "stats plain/four", "stats --drec", "events odd",
	"ledger log me", "ledger show me 1", "ledger prove me/one:2", "ledger export me FILE", "author show",
	"witness show", "witness key", "witness list", "witness check me/one:2", "witness policy",
	"attest me/one:2 --type https://example.com/test --predicate PREDICATE", "revoke me/one:1 --reason old", "index rebuild", "author rotate",
}

// newerOutput are commands that e6f5ef7 had and 8170be9 had not, for a node on its data.
var newerOutput = []string{
	"images", "show me/five:1 --readme", "share", "stats registries", "journal", "journal prove 1", "journal share --dry-run", "top", "standing",
	"trust add maker AUTHOR", "trust require 1 quay.io/org/* --of maker", "trust",
}

// freshOutput lists commands that are new in 79119c3, 76728a5 and 15ca45e, to run in this order on a new node.
// LAYOUT, PREDICATE, CONFIG and STICK stand for paths.
var freshOutput = []string{
	"publish oci:LAYOUT --as me/app:1",
	"author reader-key",
	"attest me/app:1 --type https://example.com/test --predicate PREDICATE --for me",
	"open me 3",
	"disclose me 3 --to all --yes",
	"publish oci:LAYOUT --as me/app:2",
	"fetch me/app:1 --export oci:STICK --with-signatures",
	"pin oci:STICK",
	"search app --group",
	"diff me/app:1 me/app:2",
	"rebuild me/app:1 --source https://example.com/app.git --revision main",
	"author claim alice.example --no-wait",
	"author claim",
	"author claim alice.example --end",
	"talk me/app Hello --yes",
	"talk me/app",
	"talk",
	"news",
	"block me/app:2 --reason test",
	"block",
	"unblock me/app:2",
	"rm me/app:2 --yes",
	"network create acme",
	"network invite bob --network acme",
	"network",
	"network rm bob --network acme",
	"network leave acme --remove --force",
	"config set site_zone west --config CONFIG",
	"config get site_zone --config CONFIG",
	"config list --config CONFIG",
	"config path --config CONFIG",
	"config unset site_zone --config CONFIG",
}

// addFreshOutput adds what the commands of freshOutput print, and what stop prints afterwards.
func addFreshOutput(t *testing.T, documents map[string][]byte, paths *strings.Replacer) {
	t.Helper()
	home := filepath.Join(t.TempDir(), "home")
	run := func(line string) {
		args := append(strings.Fields(paths.Replace(line)), "--home", home, "-o", "json")
		code, out, stderr := executeIn(t.Context(), nil, args...)
		if code != 0 {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
		documents["dockchain "+line] = []byte(out)
	}
	stop := startIsolatedNode(t, home)
	for _, line := range freshOutput {
		run(line)
	}
	stop()
	run("stop") // with a running node it would wait for the end of this process
}

// addNewerOutput adds what the commands of newerOutput print on the day after their data was written. Some show only
// recent days.
func addNewerOutput(t *testing.T, documents map[string][]byte, author string) {
	t.Helper()
	age := time.Since(time.Date(2026, time.December, 23, 12, 0, 0, 0, time.UTC))
	cfg := node.Loopback(filepath.Join(released.Unpack(t, promises+"e6f5ef7"), "a"))
	cfg.Now = func() time.Time { return time.Now().Add(-age) }
	n, err := node.New(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	running.Go(func() { _ = n.Run(ctx) }) // the commands fail without it
	for _, line := range newerOutput {
		var out, stderr bytes.Buffer
		u := newUI(&out, &stderr)
		u.now = cfg.Now
		args := strings.Fields(strings.Replace(line, "AUTHOR", author, 1) + " -o json")
		if code := execute(ctx, args, u, loopbackEnv(cfg.Home)); code != 0 {
			t.Errorf("%s: exit code %d: %s", line, code, &stderr)
		}
		documents["dockchain "+line] = out.Bytes()
	}
}

// -o json keeps every released field and its type, both for fully populated values and for a real node's responses.
func TestReleasedOutput(t *testing.T) {
	t.Parallel()
	documents := map[string][]byte{}
	views := goldenViews(newUI(nil, nil))
	views["quickstart --keep"] = quickstartResult{Homes: []string{"/tmp/dockchain"}}.view()
	views["save"] = savedView(archive.Saved{Existed: true, Signatures: []string{"debian.tar.asc"}})
	views["load"] = loadedView(archive.Loaded{Images: []string{"debian:12"}, Signers: []people.Signer{{Why: "the key is revoked"}}})
	views["verify --all"] = imagesView(api.CheckedAll{Images: []api.Checked{{Names: []string{"debian:12"}, Ref: "alice/debian:12", Author: "alice"}}})
	for name, v := range fullViews(newUI(nil, nil)) {
		views["all fields of "+name] = v
	}
	for name, v := range views {
		var out bytes.Buffer
		if err := (&ui{out: &out, format: formatJSON, now: time.Now}).print(v); err != nil {
			t.Fatal(err)
		}
		documents[name] = out.Bytes()
	}
	home, dir := filepath.Join(released.Unpack(t, promises+"8170be9"), "a"), t.TempDir()
	ready, policy, predicate, layout := filepath.Join(dir, "ready.json"), filepath.Join(dir, "policy"), filepath.Join(dir, "predicate.json"), filepath.Join(dir, "layout")
	if err := errors.Join(os.WriteFile(policy, []byte("quorum none\n"), 0o600), os.WriteFile(predicate, []byte(`{"good":true}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := buildLayout(t.Context(), layout, predicate, "test"); err != nil {
		t.Fatal(err)
	}
	config, stick := filepath.Join(dir, "config.toml"), filepath.Join(dir, "stick")
	paths := strings.NewReplacer("PREDICATE", predicate, "LAYOUT", layout, "CONFIG", config, "STICK", stick)
	addFreshOutput(t, documents, paths)
	addKeeperOutput(t, documents, layout)
	env := loopbackEnv(home)
	say := func(ctx context.Context, line ...string) (int, []byte, string) {
		var out bytes.Buffer
		var err strings.Builder
		code := execute(ctx, append(line, "-o", "json"), newUI(&out, &err), env)
		return code, out.Bytes(), err.String()
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		code, out, stderr := say(ctx, "run", "--ready-file", ready, "--witness-policy", policy, "--log-level", "error")
		if documents["dockchain run"] = out; code != 0 && code != 130 {
			t.Errorf("run: exit code %d: %s", code, stderr)
		}
	}()
	for deadline := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(ready); err == nil {
			break
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
	author, err := os.ReadFile(filepath.Join(home, "author", "id"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range realOutput {
		words := strings.NewReplacer("AUTHOR", strings.TrimSpace(string(author)), "FILE", filepath.Join(dir, "log"), "PREDICATE", predicate, "LAYOUT", layout).Replace(line)
		code, out, stderr := say(t.Context(), strings.Fields(words)...)
		if code != 0 {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
		documents["dockchain "+line] = out
	}
	stop()
	<-done
	addNewerOutput(t, documents, strings.TrimSpace(string(author)))
	released.Compare(t, promises+"output.txt", *update, documents)
}
