package main

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestExitCodes(t *testing.T) {
	t.Parallel()
	for want, errs := range map[int][]error{
		0:   {nil},
		1:   {errors.New("x"), api.ErrDamaged, api.ErrNoEngine, api.ErrNoSpace, api.ErrStorageQuota, api.ErrBroken, store.ErrLocked, store.ErrVersion, syscall.EADDRINUSE},
		2:   {&usageError{err: errors.New("x")}, api.ErrBadRequest, metainfo.ErrUnknownHash, api.ErrBadLimit},
		3:   {fmt.Errorf("%w: %w", errPartial, api.ErrNotFound)},
		4:   {api.ErrNotYours, api.ErrAliasTaken, api.ErrUnauthorized, api.ErrRefused, api.ErrOverQuota, api.ErrPaused, errServiceNeedsRoot, errDataDirOwner, fs.ErrPermission, syscall.EACCES},
		10:  {api.ErrNotFound, api.ErrNotGiven, api.ErrTimeout, api.ErrNoAlias, fs.ErrNotExist},
		11:  {api.ErrNotRunning, api.ErrOffline},
		12:  {api.ErrRejected, &api.RejectedError{}, errBadProof, trustpolicy.ErrOtherImage, errNoAttachedProof, api.ErrNoProof, errNoQuorum},
		130: {errInterrupted},
	} {
		for _, err := range errs {
			if err != nil {
				err = fmt.Errorf("doing it: %w", err)
			}
			if got := exitCode(err); got != want {
				t.Errorf("%v: exit code %d, want %d", err, got, want)
			}
		}
	}
}

// Every user-facing sentinel error has a hint. The node's sentinels are read from its source, so that new ones are
// covered.
func TestEverySentinelHasAHint(t *testing.T) {
	t.Parallel()
	known := map[string]error{
		"ErrNotFound": api.ErrNotFound, "ErrTimeout": api.ErrTimeout, "ErrNotYours": api.ErrNotYours,
		"ErrNeedsOthers": api.ErrNeedsOthers, "ErrUnsigned": ledger.ErrUnsigned, "ErrOutdated": ledger.ErrConflict,
		"ErrDownloading":  api.ErrDownloading,
		"ErrKeeperAbsent": api.ErrKeeperAbsent,
		"ErrNotGiven":     api.ErrNotGiven,
		"ErrEngineDenied": api.ErrEngineDenied, "ErrNameTaken": api.ErrNameTaken, "ErrNotLoaded": api.ErrNotLoaded, "ErrElsewhere": api.ErrElsewhere,
		"ErrBadRequest": api.ErrBadRequest, "ErrUnknownHash": metainfo.ErrUnknownHash, "ErrNoAlias": api.ErrNoAlias, "ErrAliasTaken": api.ErrAliasTaken, "ErrNoEngine": api.ErrNoEngine,
		"ErrOffline": api.ErrOffline, "ErrRejected": api.ErrRejected, "ErrNoSpace": api.ErrNoSpace, "ErrOverQuota": api.ErrOverQuota, "ErrStorageQuota": api.ErrStorageQuota,
		"ErrNotRunning": api.ErrNotRunning, "ErrUnauthorized": api.ErrUnauthorized, "ErrRefused": api.ErrRefused,
		"ErrNotOpen": api.ErrNotOpen, "ErrUndecided": api.ErrUndecided, "ErrManyFetches": api.ErrManyFetches,
		"ErrTooLarge": api.ErrTooLarge, "ErrKeysAsked": api.ErrKeysAsked, "ErrNotYourNode": api.ErrNotYourNode, "ErrBroken": api.ErrBroken,
		"ErrRevoked": ledger.ErrRevoked, "ErrRetired": ledger.ErrRetired, "ErrFrozen": ledger.ErrFrozen,
		"ErrTransferred": ledger.ErrTransferred, "ErrWrongState": ledger.ErrWrongState, "ErrBadSignature": ledger.ErrBadSignature,
		"ErrCopied": api.ErrCopied, "ErrReplaced": api.ErrReplaced, "ErrRestored": api.ErrRestored, "ErrOwnFrozen": api.ErrOwnFrozen,
		"ErrBehind": api.ErrBehind, "ErrDiverged": api.ErrDiverged, "ErrUnwitnessed": api.ErrUnwitnessed,
		"ErrNoPolicy": api.ErrNoPolicy, "ErrBadPolicy": policy.ErrMalformed,
		"ErrUpstream": api.ErrUpstream, "ErrUpstreamDenied": api.ErrUpstreamDenied, "ErrUpstreamLimited": api.ErrUpstreamLimited,
		"ErrPaused": api.ErrPaused, "ErrDamaged": api.ErrDamaged, "ErrKept": api.ErrKept, "ErrInUse": api.ErrInUse, "ErrBadLimit": api.ErrBadLimit, "ErrNotKept": api.ErrNotKept,
		"ErrSealed": api.ErrSealed, "ErrNoReaderKey": api.ErrNoReaderKey, "ErrNoQuestions": api.ErrNoQuestions,
		"ErrUnchecked": api.ErrUnchecked, "ErrUnproven": api.ErrUnproven, "ErrChangedHands": api.ErrChangedHands,
		"ErrNotMember": api.ErrNotMember, "ErrReadOnlyMember": api.ErrReadOnlyMember, "ErrNotFounder": api.ErrNotFounder, "ErrNoMember": api.ErrNoMember, "ErrMemberExists": api.ErrMemberExists,
		"ErrNoNetwork": api.ErrNoNetwork, "ErrNetworkTaken": api.ErrNetworkTaken, "ErrBadInvitation": api.ErrBadInvitation, "ErrFromPrivate": api.ErrFromPrivate,
		"ErrBadCertificate": httpapi.ErrBadCertificate, "ErrBadUsers": httpapi.ErrBadUsers, "ErrSiteSecret": api.ErrSiteSecret,
	}
	for _, file := range []string{"../../node/api/errors.go", "../../node/api/limits.go", "../../node/serve/httpapi/certificate.go", "../../node/serve/httpapi/users.go"} {
		for _, name := range sentinelsIn(t, file) {
			err, ok := known[name]
			if !ok {
				t.Errorf("%s: %s is not known to this test: give it a hint and an exit code", file, name)
			} else if hint(fmt.Errorf("doing it: %w", err)) == "" {
				t.Errorf("%s has no hint", name)
			}
		}
	}
	for _, err := range []error{errServiceNeedsRoot, errRootConfig, errUnknownKey, errNotSaved, errInvalidConfig, errCannotRestart, errNotPublished, errStopService, errRootNode, errServiceRunning, errUserNodeStopped, errMountNotWritable, errDataDirOwner, errForeignDataDir, store.ErrLocked, store.ErrVersion, errPartial, errDifferent, errOnlyLogs, errChecksFailed, errBadProof, trustpolicy.ErrOtherImage, errNoAttachedProof, api.ErrNoProof, errNoQuorum, errChangedJournal, errUnwitnessedJournal, errNoJournal, api.ErrBadJournalProof, errPredicateTooLarge, errReadmeTooLarge, typed.ErrEncrypted, typed.ErrNotText, setup.ErrNotAllowed, setup.ErrUnreadable, setup.ErrWouldFail, setup.ErrElsewhere, setup.ErrNotHeld, setup.ErrBuildersAskOthers, errNoNode, setup.ErrNothing, setup.ErrOthersData, setup.ErrBadAddress, config.ErrExposed, datadir.ErrHasData, datadir.ErrHalfRestored, backup.ErrPassphrase, backup.ErrDamaged, backup.ErrNoBackup, backup.ErrNewer, errExists, errNoPassphrase, errWeakPassphrase, authorkeys.ErrProposed, ledger.ErrBadKey, fs.ErrPermission, fs.ErrNotExist, syscall.EADDRINUSE, &api.RejectedError{}} {
		if hint(err) == "" {
			t.Errorf("%v has no hint", err)
		}
	}
}

func sentinelsIn(t *testing.T, file string) []string {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, d := range f.Decls {
		vars, ok := d.(*ast.GenDecl)
		if !ok || vars.Tok != token.VAR {
			continue
		}
		for _, s := range vars.Specs {
			for _, n := range s.(*ast.ValueSpec).Names {
				if strings.HasPrefix(n.Name, "Err") {
					names = append(names, n.Name)
				}
			}
		}
	}
	if len(names) == 0 {
		t.Errorf("no sentinels in %s", file)
	}
	return names
}

func TestEveryCommandIsExplained(t *testing.T) {
	t.Parallel()
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
	takeBuiltIn(root, "completion") // its texts are cobra's
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		if !c.IsAdditionalHelpTopicCommand() && c.Example == "" {
			t.Errorf("%s has no example", c.CommandPath())
		}
		if c.Short == "" || strings.HasSuffix(c.Short, ".") {
			t.Errorf("%s: short text %q", c.CommandPath(), c.Short)
		}
		for _, l := range strings.Split(c.Example, "\n") {
			if c.Example != "" && !strings.HasPrefix(l, "  ") {
				t.Errorf("%s: example line %q is not indented", c.CommandPath(), l)
			}
		}
		if strings.Contains(c.Example, "…") {
			t.Errorf("%s: an example does not run as it stands", c.CommandPath())
		}
		for _, l := range strings.Split(c.LocalFlags().FlagUsages(), "\n") {
			if strings.Count(l, "(default") > 1 {
				t.Errorf("%s: a flag has two defaults: %s", c.CommandPath(), l)
			}
		}
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(root)
}

// The examples parse: their commands and flags exist.
func TestExamplesParse(t *testing.T) {
	t.Parallel()
	root := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		for _, l := range strings.Split(strings.ReplaceAll(c.Example, "\\\n", " "), "\n") {
			if _, rest, isPiped := strings.Cut(l, "| dockchain "); isPiped {
				l = "dockchain " + rest
			}
			l, _, _ = strings.Cut(l, "|")
			l, _, _ = strings.Cut(l, " > ")
			words := strings.Fields(strings.NewReplacer("'", "", `"My app"`, "My-app").Replace(l))
			if len(words) == 0 {
				continue
			}
			fresh := newRootCommand(&global{ui: newUI(t.Output(), t.Output()), env: noEnv})
			found, rest, err := fresh.Find(words[1:])
			if err == nil {
				err = found.ParseFlags(rest)
			}
			if err == nil {
				err = found.ValidateArgs(found.Flags().Args())
			}
			if err != nil || words[0] != "dockchain" {
				t.Errorf("%s: example %q: %v", c.CommandPath(), l, err)
			}
		}
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(root)
}

func TestInterrupted(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out, err strings.Builder
	code := execute(ctx, []string{"--home", t.TempDir(), "status"}, newUI(&out, &err), noEnv)
	if code != 130 || err.String() != "dockchain: interrupted\n" || out.Len() != 0 {
		t.Errorf("exit code %d, stderr %q, stdout %q", code, err.String(), out.String())
	}
}

func noEnv(string) (string, bool) { return "", false }
