package main

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/gpg"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/early/mounts"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/trust/archive"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// hint returns the suggested next step for err, or "" if there is none.
func hint(err error) string {
	if found := damage.In(err); found != nil && found.Fix != "" {
		return found.Fix
	}
	if errors.Is(err, config.ErrExposed) && inContainer() {
		return "if its port is published only on this machine, as by docker run -p 127.0.0.1:5000:5000, " +
			"add --only-this-machine; for other machines, create a certificate and a file of users (htpasswd -Bc " +
			"users NAME)"
	}
	if errors.Is(err, api.ErrNoEngine) && inContainer() {
		return "a container cannot reach Docker: on the host, " +
			"push an image to this node with docker push localhost:5000/me/NAME:TAG, " +
			"then dockchain publish me/NAME:TAG; to load one, use docker pull"
	}
	if errors.Is(err, config.ErrExposed) {
		return "listen on 127.0.0.1, or make a certificate and a file of users (htpasswd -Bc users NAME); dockchain run --help-all has an example"
	}
	if _, text, _ := api.Advice(err); errors.Is(err, api.ErrSiteSecret) {
		return text
	}
	if errors.Is(err, errNotTOML) {
		return "correct that line in a text editor"
	}
	if misplaced, ok := errors.AsType[misplacedKeyError](err); ok {
		return misplaced.hint
	}
	var usage *usageError
	if errors.As(err, &usage) && usage.command == "dockchain run" {
		return "dockchain run --" + helpAllFlag
	}
	if usage != nil && usage.command != "" {
		return usage.command + " --help"
	}
	var listed *notListedError
	if errors.As(err, &listed) {
		return listed.list + " lists what there is"
	}
	if missing, ok := errors.AsType[*missingProxyError](err); ok {
		return missing.hint()
	}
	if busy, ok := errors.AsType[*busyPortError](err); ok {
		return busyPortHint(busy.settings)
	}
	var nobody *noPeersError
	if errors.As(err, &nobody) {
		return nobody.hint
	}
	var short *nameError
	if errors.As(err, &short) {
		return short.hint
	}
	var ended *nodeExitError
	if errors.As(err, &ended) {
		return ended.hint
	}
	var newer *store.VersionError
	if errors.As(err, &newer) && newer.Copy != "" {
		return fmt.Sprintf("run the newer program that wrote it, "+
			"or go back to the copy of the data from before the update: mv %[1]s %[1]s-newer && mv %[2]s %[1]s; "+
			"nothing was changed", newer.Dir, newer.Copy)
	}
	for _, h := range hints() {
		if errors.Is(err, h.err) {
			return h.text
		}
	}
	_, text, _ := api.Advice(err)
	if text == "" && errors.Is(err, syscall.ENOSPC) {
		return "free disk space and run the same command again; nothing was changed"
	}
	return text
}

// notListedError is a not-found error for a local item, such as a pin or alias. Its hint names the command that lists
// these items.
type notListedError struct {
	error
	list string // the command that shows the list
}

func (e *notListedError) Unwrap() error { return e.error }

// withListHint wraps a not-found error with a hint to run list, the command that shows the existing items. Other
// errors are returned unchanged.
func withListHint(list string, err error) error {
	if errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrNoAlias) {
		return &notListedError{err, list}
	}
	return err
}

type errorHint struct {
	err  error
	text string
}

// hints returns the hints for the CLI's own errors; api.Advice covers errors from the node. The first match wins, so
// specific errors come before general ones.
func hints() []errorHint {
	return []errorHint{
		{errServiceNeedsRoot, "run the same command with sudo"},
		{errRootConfig, "run the same command without sudo, or name a file with --config"},
		{errUnknownKey, "dockchain config list --all lists the keys"},
		{errNotSaved, "correct the key named above; set keys that need each other together, as KEY=VALUE KEY=VALUE"},
		{errInvalidConfig, "correct the file named above, or the setting with dockchain config set or dockchain config unset"},
		{errCannotRestart, "use dockchain stop, and start it again the way you did before"},
		{errNotInGroup, "add yourself to it with sudo usermod -aG dockchain $USER, and log in again; or start a node of your own with dockchain run"},
		{errServiceStopped, "start it with sudo systemctl start dockchain; " +
			"journalctl -u dockchain shows why it stopped. Or start a node of your own with dockchain run"},
		{errForeignDataDir, "a node needs no root: run the same command without sudo, as the owner of the data (ls -ld shows who)"},
		{errRootNode, "without sudo the same command asks your own node; start one of your own with dockchain run, also without sudo"},
		{errMountNotWritable, "the folder must belong to the container's user, by default 65534: sudo chown -R 65534:65534 FOLDER"},
		{errDataDirOwner, "if it was yours before you ran dockchain with sudo, run sudo chown -R $(id -u) on it, " +
			"and use no sudo from then on; otherwise choose another directory with --home DIR"},
		{typed.ErrEncrypted, "remove the passphrase with openssl pkey -in KEY -out PLAIN-KEY, and keep that file private (chmod 600)"},
		{typed.ErrNotText, "save the file as plain text in UTF-8"},
		{setup.ErrNotAllowed, "run it as root: sudo dockchain setup …; --print shows what it would write"},
		{setup.ErrUnreadable, "fix that file, or add by hand what dockchain setup … --print --root /nowhere shows; nothing was changed"},
		{setup.ErrWouldFail, "do what it says, and run the setup again"},
		{setup.ErrElsewhere, "DOCKER_HOST=unix:///var/run/docker.sock dockchain setup docker --print shows what to add to that Engine's daemon.json"},
		{errNoNode, "on the node's machine, dockchain config set serve 10.0.0.0/8 && dockchain restart lets all machines of that range pull; " +
			"without --node, setup uses a node on this machine"},
		{setup.ErrBuildersAskOthers, "run it without --strict: builders then ask the node first"},
		{setup.ErrNotHeld, "docker pull localhost:5000/docker.io/library/debian follows your rules; " +
			"dockchain setup docker still makes the node a mirror. For --strict, \"features\": " +
			"{\"containerd-snapshotter\": true} in daemon.json changes the store, " +
			"which hides the images of the other one"},
		{setup.ErrOtherDriver, "nothing was changed; dockchain setup podman, without --early, works with every driver"},
		{mounts.ErrCannot, "nothing was changed; dockchain setup without --early works everywhere"},
		{setup.ErrNoSnapshotter, "nothing was changed; dockchain setup without --early still makes the node a mirror"},
		{setup.ErrEarlyAndStrict, "an early start runs layers before they are verified; to switch, run dockchain setup … --undo first"},
		{mounts.ErrInUse, "remove these containers and images, as with docker rm or sudo podman rmi, " +
			"and run the same command again; nothing was changed"},
		{setup.ErrOthersData, "choose another directory, or give that one to the user: chown -R"},
		{setup.ErrNothing, "dockchain setup --help lists the files; their content was written by somebody else"},
		{setup.ErrBadAddress, "name the node's listeners with --registry HOST:PORT and --mirror HOST:PORT, and other registries with --host quay.io"},
		{gpg.ErrNoProgram, "install GnuPG, or sign on a machine that has it: dockchain endorse --openpgp-text FILE"},
		{gpg.ErrNoKey, "gpg --list-secret-keys lists your keys; to add a smartcard, run gpg --card-status"},
		{gpg.ErrCancelled, "nothing was signed; run the same command again"},
		{gpg.ErrFailed, "try gpg --detach-sign on any file to see the error; nothing was written here"},
		{errNotCounted, "nothing was written; use a valid key, and sign exactly the text that --openpgp-text writes for this image"},
		{errNoFile, "check the path"},
		{errUnsigned, "put a signature beside it, as FILE.6FD2ECE3.sig or FILE.asc (dockchain save --openpgp makes one), or name one after FILE"},
		{errUntrustedSigners, "trust somebody with dockchain trust add NAME KEY-FILE, or only this time with --keyring KEY-FILE"},
		{archive.ErrNotCounted, "remove digest-algo and textmode from gpg.conf, or use a valid key; the file is saved, and the same command signs it"},
		{archive.ErrNotOne, "unpack it, and load its images one by one"},
		{archive.ErrSigned, "save it to another file, or remove the signatures if nobody needs them"},
		{openpgp.ErrNoSignature, "create one with gpg --detach-sign FILE, which writes FILE.sig"},
		{errReadmeTooLarge, "shorten it, and link to the rest; pictures are left out anyway. Nothing was signed"},
		{errPredicateTooLarge, "refer to the file by its digest with --by-digest"},
		{api.ErrNoProof, "use the complete output of dockchain ledger prove TARGET; send it as an attachment, not in the text of a mail"},
		{trustpolicy.ErrOtherImage, "do not use this image. If the proof has no manifests, or is of another tag, " +
			"ask for a new one: dockchain ledger prove TARGET --signatures"},
		{errNoAttachedProof, "name the file with the proof first: dockchain ledger verify FILE IMAGE; oras cp -r copies proofs together with an image"},
		{errBadProof, "do not rely on it; anyone who runs a node can create a new one with dockchain ledger prove TARGET"},
		{errChangedJournal, "somebody with root access changed it or restored an old copy: " +
			"examine this machine from another one. To start a new journal, which refers to this one, " +
			"stop the node and move the directory journal out of its data"},
		{errUnwitnessedJournal, "name witnesses, which are other nodes, with dockchain run --witness-policy FILE; see dockchain witness --help"},
		{errNoJournal, "start a separate node, whose author has one key: dockchain run --home DIR --watch-docker"},
		{api.ErrBadJournalProof, "use the complete output of dockchain journal prove"},
		{errNoQuorum, "check that its witnesses can be reached (dockchain witness policy), and try again; " +
			"until they have seen it, others may be shown a different log"},
		{ledger.ErrBadKey, "--key takes the NAME.key of dockchain author key, --key-of the NAME.pub"},
		{authorkeys.ErrProposed, "have the others run dockchain author sign FILE, then run dockchain ledger append FILE"},
		{httpapi.ErrBadCertificate, "give --registry-cert the certificate with its chain, and --registry-key its key, both PEM"},
		{httpapi.ErrBadUsers, "each line is NAME:HASH; htpasswd -B users NAME writes one"},
		{datadir.ErrOtherNetwork, "leave out --network, or choose another directory with --home DIR"},
		{store.ErrVersion, "run the newer program that wrote it, or restore an older copy of the directory; nothing was changed"},
		{datadir.ErrHasData, "move it away (mv DIR DIR-old) if nothing uses it, or restore to another directory with --home DIR. " +
			"If its database is damaged, run dockchain repair first. The backup of a further network needs --network NAME"},
		{datadir.ErrHalfRestored, "dockchain restore FILE removes the incomplete data and starts again"},
		{backup.ErrPassphrase, "check capital letters; without the right passphrase, nobody can open the file. Nothing was changed"},
		{backup.ErrDamaged, "use another copy of the file, or an older backup; nothing was changed"},
		{backup.ErrNoBackup, "use an unchanged file of dockchain backup; nothing was changed"},
		{backup.ErrNewer, "restore it with the version that wrote it, or a newer one; nothing was changed"},
		{errNotPublished, "to publish to a few people only, create a private network: dockchain network create NAME"},
		{errExists, "choose another name, or overwrite it with --force"},
		{errNoPassphrase, "without a terminal, write the passphrase to a file, and name it with --passphrase-file FILE"},
		{errWeakPassphrase, "use several unrelated words, or the output of openssl rand -base64 24"},
		{errServiceRunning, "dockchain status shows it. To change a setting: sudo dockchain config set KEY VALUE && sudo dockchain restart. " +
			"A second node needs --home DIR"},
		{errStopService, "stop it with sudo systemctl stop dockchain; for another node, use --home DIR"},
		{errUserNodeStopped, "start yours with dockchain run, or move its data directory away to use the service's node"},
		{store.ErrLocked, "a node runs there already, or a command: dockchain status shows it. A second node needs --home DIR. " +
			"To change a setting, use dockchain config set, then dockchain restart"},
		{errChecksFailed, "the lines marked fail say why, and suggest a fix"},
		{errBadImages, "dockchain verify docker-daemon:IMAGE lists the reasons; replace the image with docker pull or dockchain fetch --load"},
		{errDifferent, "the lines above show how; dockchain diff --help says what counts"},
		{errOnlyLogs, "package managers write the time into these; to get the same files, remove them in the step that installs packages"},
		{errAtRisk, "apply the fixes above, and check again"},
		{errMustStop, "stop it first: dockchain stop, or sudo systemctl stop dockchain. Its status shows what it has lost"},
		{errPartial, "the lines above show what was left out"},
		{syscall.EROFS, doctor.ReadOnlyFix},
		{syscall.EADDRINUSE, busyPortHint(nil)},
	}
}

// inContainer reports whether the program runs in a container. Only tests change it.
var inContainer = listeners.InContainer
