package api

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"syscall"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api/keyadvice"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A Problem describes how a sentinel error is presented by the API and the command line.
type Problem struct {
	Err    error
	Code   string // error code in API responses; empty if the API never returns the error
	Status int    // HTTP status code
	Exit   int    // exit code of the command
	Hint   string // the suggested next step for the user; may be empty
}

// Problems returns the table of known errors. Order matters: [Lookup] returns the first that matches with errors.Is.
func Problems() []Problem { return problems(keyadvice.For(false)) }

func problems(advice keyadvice.Advice) []Problem {
	return []Problem{
		{ErrRejected, "rejected", http.StatusUnprocessableEntity, 12,
			"do not use this image; dockchain verify TARGET lists the reasons"},
		{ledger.ErrRevoked, "revoked", http.StatusGone, 1,
			"do not use it: its author revoked it, or the network's founder withdrew it; " +
				"dockchain ledger log AUTHOR shows when"},
		{ledger.ErrRetired, "retired", http.StatusConflict, 1,
			"this author has ended its log; to start a new author, use another directory with --home DIR"},
		{ErrOwnFrozen, "own_log_frozen", http.StatusConflict, 1, advice.Frozen},
		{ledger.ErrFrozen, "frozen", http.StatusConflict, 1,
			"do not trust anything new by this author; dockchain ledger log AUTHOR shows the evidence"},
		{ErrReplaced, "replaced", http.StatusConflict, 1, advice.Replaced},
		{ErrCopied, "copied", http.StatusConflict, 1, advice.Copied},
		{ErrKeeperAbsent, "keeper_absent", http.StatusBadGateway, 1,
			"check that its node runs and its peer port is open, and run the command again"},
		{ErrKeeperChanged, "keeper_changed", http.StatusBadGateway, 1,
			"if the keeper was restored or replaced, put its old peer.key back; or, on the author's machine, " +
				"run dockchain config set keeper HOST and dockchain author ci-key again"},
		{ErrOriginalRuns, "", http.StatusConflict, 78, // systemd does not restart after this code
			"stop the original, and start this node again; to run both, delete peer.key in this node's data directory"},
		{ErrKeeperFull, "keeper_full", http.StatusInsufficientStorage, 1,
			"on the keeper, free space, raise --storage-quota, or follow with a smaller --keep"},
		{ErrKeeperRefused, "keeper_refused", http.StatusBadGateway, 1, "run dockchain doctor on the keeper"},
		{ErrImmutableTag, "immutable_tag", http.StatusConflict, 4,
			"if the tag is meant to move, find its rule with dockchain pin ls on the keeper, " +
				"and repeat that dockchain pin --follow with --immutable=false"},
		{ErrNotFollowed, "not_followed", http.StatusForbidden, 4,
			"on the keeper, run dockchain pin --follow 'AUTHOR/*', with the id from dockchain author show"},
		{ErrOldKey, "old_key", http.StatusForbidden, 4, advice.OldKey},
		{ErrUnanswered, "unanswered", http.StatusConflict, 1, advice.Unanswered},
		{ErrBehind, "behind", http.StatusConflict, 1, advice.Behind},
		{ErrRestored, "restored", http.StatusConflict, 1,
			"wait until the node runs and has peers (dockchain peers); " +
				"it asks them automatically. If too few have your log, and dockchain ledger log me shows " +
				"the last entry that you signed: dockchain restore --nobody-else"},
		{ErrDiverged, "diverged", http.StatusConflict, 1, advice.Diverged},
		{ErrUnwitnessed, "unwitnessed", http.StatusServiceUnavailable, 1,
			"check that the node runs and can reach its witnesses (dockchain witness); " +
				"to sign without them, leave out --witness-policy"},
		{ledger.ErrTransferred, "transferred", http.StatusGone, 1,
			"the repository was transferred to another author; dockchain ledger log AUTHOR shows who it is"},
		{ledger.ErrWrongState, "wrong_state", http.StatusConflict, 1,
			"the log breaks its own rules and is no longer updated here; do not trust anything new by this author"},
		{ledger.ErrBadSignature, "bad_signature", http.StatusConflict, 1, advice.BadSignature},
		{ErrOverQuota, "over_quota", http.StatusTooManyRequests, 4,
			"authors with a short name have no limits: dockchain alias add NAME AUTHOR-ID; " +
				"to change the limits, see dockchain help quotas"},
		{ErrStorageQuota, "storage_quota", http.StatusInsufficientStorage, 1,
			"free space with dockchain rm, dockchain unpin or dockchain repo rm, " +
				"or raise the limit with dockchain run --storage-quota; " +
				"dockchain images shows what takes the space"},
		{ErrPaused, "paused", http.StatusServiceUnavailable, 4,
			"resume traffic with dockchain limits --resume; dockchain limits shows who paused it and until when"},
		{ErrNoSpace, "no_space", http.StatusInsufficientStorage, 1,
			"free disk space and run the same command again; a fetch continues where it stopped. " +
				"dockchain rm, dockchain repo rm, dockchain unpin and then dockchain gc also work on a full disk; " +
				"dockchain run --keep-free sets how much stays free"},
		{syscall.EROFS, "read_only", http.StatusInsufficientStorage, 1,
			"the disk with the node's data is read-only; dockchain doctor suggests a fix"},
		{ErrDamaged, "damaged", http.StatusInternalServerError, 1,
			"run the same command again: the node fetches damaged files from others. Check the disk"},
		{ErrKept, "kept", http.StatusConflict, 4,
			"add --yes to remove it anyway; dockchain rm --help explains what that means for others"},
		{ErrInUse, "in_use", http.StatusConflict, 1,
			"wait until it is done, or stop it with dockchain fetches stop IMAGE; " +
				"dockchain pulls lists what clients pull"},
		{ErrManyFetches, "too_many_fetches", http.StatusTooManyRequests, 1,
			"dockchain fetches lists them, and dockchain fetches stop TARGET cancels one"},
		{ErrEngineDenied, "engine_denied", http.StatusServiceUnavailable, 1,
			"run sudo usermod -aG docker $USER and log in again; " +
				"or set DOCKER_HOST to an engine of your own, such as rootless Docker or podman"},
		{ErrNoEngine, "no_engine", http.StatusServiceUnavailable, 1,
			"start Docker or set DOCKER_HOST (or use docker context use); " +
				"oci:DIR and docker-archive:FILE work without Docker"},
		{ErrNameTaken, "name_taken", http.StatusConflict, 1,
			"nothing was loaded; choose another name with --load-as NAME"},
		{ErrArtifact, "artifact", http.StatusUnprocessableEntity, 1,
			"this is not a container image; save it with --export oci:DIR"},
		{ErrNotLoaded, "not_loaded", http.StatusBadGateway, 1,
			"check Docker with docker info, and its disk with docker system df; " +
				"the image is here, so running the same command again is quick"},
		{ErrElsewhere, "layers_elsewhere", http.StatusUnprocessableEntity, 1,
			"save the available part with --export oci:DIR, " +
				"and get the rest from the original registry with skopeo copy"},
		{ErrOffline, "offline", http.StatusServiceUnavailable, 11, "start a node: dockchain run"},
		{ErrNotYours, "not_yours", http.StatusForbidden, 4,
			"publish as me/NAME:TAG; other authors publish with their own nodes"},
		{ErrNeedsOthers, "needs_others", http.StatusConflict, 1,
			"propose it with --propose FILE; " +
				"the others sign FILE with dockchain author sign, and dockchain ledger append FILE adds it to the log"},
		{ledger.ErrUnsigned, "unsigned", http.StatusConflict, 1,
			"dockchain author sign FILE shows who still has to sign; they run it with --key"},
		{ledger.ErrConflict, "outdated", http.StatusConflict, 1, "the log has grown since: propose it again"},
		{ErrNotOpen, "not_open", http.StatusForbidden, 4,
			"images that needed a password stay within your site; " +
				"to sign one as yours in a network of your own, use dockchain publish docker://HOST/REPO:TAG"},
		{ErrUndecided, "undecided", http.StatusConflict, 1,
			"choose one of these by digest, HOST/REPO@DIGEST; " +
				"next time, people you added with dockchain trust or dockchain alias decide"},
		{ErrNotGiven, "not_given", http.StatusNotFound, 10,
			"its author gives it to you with dockchain transfer me/REPO --to YOUR-ID; " +
				"dockchain author show prints your id"},
		{ErrNoPolicy, "no_policy", http.StatusNotFound, 10,
			"start the node with dockchain run --witness-policy FILE; dockchain witness --help explains the file"},
		{policy.ErrMalformed, "bad_policy", http.StatusBadRequest, 2,
			"dockchain witness --help shows one; dockchain witness policy FILE checks it"},
		{ErrNoAlias, "no_alias", http.StatusNotFound, 10,
			"name the author first: dockchain alias add NAME AUTHOR-ID; dockchain search -o json shows the ids"},
		{ErrChangedHands, "changed_hands", http.StatusConflict, 4,
			"accept the new owner with dockchain alias add NAME, " +
				"or keep the earlier one with dockchain alias add NAME AUTHOR-ID"},
		{ErrNotMember, "not_member", http.StatusForbidden, 4,
			"dockchain network shows this node's membership; the network's founder can invite you again"},
		{ErrReadOnlyMember, "read_only_member", http.StatusForbidden, 4,
			"push the image to the node of a member who may publish, or ask the founder for another invitation"},
		{ErrNoQuestions, "no_questions", http.StatusForbidden, 4,
			"you can still report a vulnerability with dockchain talk AUTHOR/REPO --private TEXT"},
		{ErrSealed, "sealed", http.StatusForbidden, 4,
			"a reader, or enough trustees, can open it for you with dockchain disclose"},
		{ErrNoReaderKey, "no_reader_key", http.StatusConflict, 4, "see dockchain author reader-key --help"},
		{ErrNotFounder, "not_founder", http.StatusForbidden, 4, "ask the founder; dockchain network shows who that is"},
		{ErrNoMember, "no_member", http.StatusNotFound, 10, "dockchain network lists the members"},
		{ErrMemberExists, "member_exists", http.StatusConflict, 4,
			"choose another name; to invite the same member again, first run dockchain network rm NAME"},
		{ErrNoNetwork, "no_network", http.StatusNotFound, 10,
			"dockchain network lists this node's networks; dockchain network join adds one"},
		{ErrNetworkTaken, "network_taken", http.StatusConflict, 4,
			"choose another name; dockchain network join takes one with --as NAME"},
		{ErrBadInvitation, "bad_invitation", http.StatusBadRequest, 2,
			"give the whole line that dockchain network invite printed"},
		{ErrFromPrivate, "from_private", http.StatusForbidden, 4,
			"publish it to that network with --as NETWORK/me/NAME:TAG; " +
				"or name the layers that may leave it: --from-private=DIGEST,DIGEST"},
		{ErrUnchecked, "unchecked", http.StatusBadGateway, 1,
			"run the command again once that host answers; this says nothing against the image or its author"},
		{ErrUnproven, "unproven", http.StatusNotFound, 10,
			"use the author's id, which dockchain search -o json shows; " +
				"if the name had an owner here before, dockchain alias rm NAME forgets that owner"},
		{ErrAliasTaken, "alias_taken", http.StatusConflict, 4,
			"choose another name for the author, or force this one with dockchain alias add --force"},
		{ErrBadLimit, "bad_limit", http.StatusBadRequest, 2,
			"a rate is in bytes per second, such as 500kB, 5MB or 1MiB, or 0 for no limit; " +
				"dockchain limits --help lists the classes of peers"},
		{ErrNotKept, "not_kept", http.StatusInsufficientStorage, 1,
			"check with dockchain doctor whether the disk is full, and run the same command again"},
		{metainfo.ErrUnknownHash, "unknown_hash", http.StatusBadRequest, 2,
			"use a link with xt=urn:btih: (BitTorrent version 1), such as dockchain show prints; " +
				"see dockchain help bittorrent"},
		{ErrBadTrustFile, "bad_trust_file", http.StatusConflict, 2,
			"correct trust.toml as the message says, or replace it with a good copy; " +
				"dockchain trust --help explains the file"},
		{ErrUnfulfillable, "unfulfillable", http.StatusConflict, 2,
			"dockchain trust lists people and their keys; " +
				"add a key with dockchain trust add NAME KEY, " +
				"or require fewer signatures with dockchain trust require"},
		{ErrKeyTaken, "key_taken", http.StatusConflict, 2,
			"dockchain trust shows whose key it is; remove it there with dockchain trust rm NAME KEY"},
		{ErrBadKey, "bad_key", http.StatusBadRequest, 2,
			"gpg --armor --export NAME prints a public key, cosign writes one to cosign.pub, " +
				"and dockchain author show prints an author's id"},
		{ErrNotTrusted, "not_trusted", http.StatusNotFound, 10, "dockchain trust lists people and rules"},
		{ErrBadName, "bad_name", http.StatusBadRequest, 2, "dockchain trust --help has examples of names"},
		{ErrBadRequest, "bad_request", http.StatusBadRequest, 2,
			"correct the command as the message says; --help after the command explains it"},
		{ErrUpstreamDenied, "upstream_denied", http.StatusForbidden, 1, loginHint},
		{ErrUpstreamLimited, "upstream_limited", http.StatusTooManyRequests, 1,
			"wait, or log in to that registry with docker login: most registries have higher limits for users who " +
				"are logged in"},
		{ErrUpstream, "upstream", http.StatusBadGateway, 1, unreachableHint},
		{ErrDownloading, "downloading", http.StatusServiceUnavailable, 1, "try again; dockchain fetches shows the progress"},
		{ErrTimeout, "timeout", http.StatusGatewayTimeout, 10,
			"check your peers with dockchain peers, or wait longer with --timeout 5m"},
		{ErrNotFound, "not_found", http.StatusNotFound, 10,
			"look for it with dockchain search; dockchain peers lists connected peers"},
		{image.ErrNoPlatform, "no_platform", http.StatusUnprocessableEntity, 1,
			"dockchain show lists its platforms; choose one with --platform OS/ARCH"},
		{image.ErrLayers, "bad_layers", http.StatusUnprocessableEntity, 1,
			"save it again with another version of Docker, " +
				"or convert it with skopeo copy docker-archive:FILE oci:DIR, and publish oci:DIR"},
		{image.ErrSchema1, "schema_1", http.StatusUnprocessableEntity, 1,
			"convert it with skopeo copy docker://NAME oci:DIR, and publish oci:DIR"},
		{ErrStickFull, "stick_full", http.StatusInsufficientStorage, 1,
			"use a larger stick, or leave out the layers that the site has with --since; the same command completes the work"},
		{ErrStickDamaged, "stick_incomplete", http.StatusUnprocessableEntity, 1,
			"repeat the export onto the same stick, which replaces only what is missing or damaged, and import it again"},
		{ErrOtherNetworksStick, "stick_of_other_network", http.StatusConflict, 4,
			"choose that network with --network; dockchain network lists this node's networks"},
		{ErrSeveralImages, "several_images", http.StatusBadRequest, 1,
			"name the one that you mean, as the message shows"},
		{ErrNoSuchImage, "no_such_image", http.StatusNotFound, 1,
			"check its name and tag; docker-archive:FILE without a name lists the images in an archive"},
		{ErrIncompleteImage, "incomplete_image", http.StatusUnprocessableEntity, 1,
			"save it again where it is complete: docker pull it first, " +
				"or save one platform with docker save --platform linux/amd64"},
		{ErrUnreadableFile, "unreadable_source", http.StatusForbidden, 4,
			"check its permissions with ls -l: commands read it with your permissions, " +
				"and the HTTP API with the node's"},
		{ErrBadArchive, "bad_archive", http.StatusUnprocessableEntity, 1,
			"use an archive of docker save, podman save or skopeo copy: docker-archive:FILE, " +
				"or oci:DIR for a directory"},
		// Imports from a registry return these two, which may wrap one of the more specific errors above.
		{ErrRegistryDenied, "upstream_denied", http.StatusForbidden, 1, loginHint},
		{ErrRegistryUnreachable, "upstream", http.StatusBadGateway, 1, unreachableHint},
		{ErrSiteSecret, "", 0, 2,
			"create one with openssl rand -hex 32 > FILE, " +
				"and use the same file for --site-secret on each node of the site. " +
				"On the local network, neither it nor --site is needed"},
		{ErrUnauthorized, "unauthorized", http.StatusUnauthorized, 4,
			"the token is in the file api.token of the node's data directory"},
		{ErrNotYourNode, "not_your_node", http.StatusForbidden, 4,
			"run the same command as that user or with sudo, on the node's machine"},
		{ErrKeysAsked, "keys_asked", http.StatusForbidden, 4,
			"run it on the node's machine as root: sudo dockchain backup FILE"},
		{ErrRefused, "refused", http.StatusForbidden, 4, "use the node's own address, and not a web page"},
		{ErrTooLarge, "too_large", http.StatusRequestEntityTooLarge, 1, "shorten the labels or the description"},
		{ErrNotRunning, "", 0, 11, "start a node: dockchain run"},
		{fs.ErrPermission, "permission_denied", http.StatusForbidden, 4,
			"ls -ld shows who may use it; for another data directory, use --home DIR"},
		{fs.ErrNotExist, "no_such_file", http.StatusNotFound, 10, "check the path"},
		{ErrBroken, "interrupted", http.StatusServiceUnavailable, 1,
			"check the node's log, start it again with dockchain run, and repeat the command"},
		{context.Canceled, "interrupted", http.StatusServiceUnavailable, 1, ""},
		{context.DeadlineExceeded, "timeout", http.StatusGatewayTimeout, 1, ""},
	}
}

// Lookup returns the Problem that matches err, if there is one.
func Lookup(err error) (Problem, bool) {
	if errors.Is(err, ErrNotCached) {
		p, _ := Lookup(ErrNotFound)
		p.Hint = NotCachedHint
		return p, true
	}
	for _, p := range Problems() {
		if errors.Is(err, p.Err) {
			return withCauseHint(p, err), true
		}
	}
	return Problem{}, false
}

// CIKeyAdvice returns the hint for err on a node that signs with a key for CI, or "" if that of [Lookup] applies there
// too.
func CIKeyAdvice(err error) string {
	general := Problems()
	for i, p := range problems(keyadvice.For(true)) {
		if !errors.Is(err, p.Err) {
			continue
		}
		if p.Hint == general[i].Hint {
			break
		}
		return p.Hint
	}
	return ""
}
