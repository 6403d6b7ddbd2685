package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

// KeptImages checks that a keeper has the images that it keeps for others.
func KeptImages(images, missing int) *Problem {
	if missing == 0 {
		return nil
	}
	return &Problem{
		Text:  fmt.Sprintf("kept images are missing: %d of %d", missing, images),
		Cause: "a backup without images was restored, files were lost, or they are still being fetched",
		Fix: "dockchain pin ls shows the rules. Start a node that has the images, " +
			"stop this one and run dockchain restore FILE with a backup that has them, " +
			"or have their author publish them again or revoke them",
		Failed: true,
	}
}

// UnconfirmedLogs is the text of the problem that [KeptLogs] returns.
const UnconfirmedLogs = "this keeper takes no new entries for unconfirmed logs"

// KeptLogs checks the number of logs that a keeper does not extend until somebody confirms them.
func KeptLogs(unconfirmed int) *Problem {
	if unconfirmed == 0 {
		return nil
	}
	return &Problem{
		Text:  UnconfirmedLogs,
		Cause: "a restore or repair may have shortened them; dockchain status names their authors",
		Fix: "check that dockchain ledger log AUTHOR shows the last entry that was signed, " +
			"then run dockchain restore --nobody-else here or on the author's machine",
		Failed: true,
	}
}

// OwnKeeper checks an author's keeper. lacks names the newest releases of repositories that it did not have. Older
// ones are no problem, because its rules may keep only a few.
func OwnKeeper(host string, isUnreachable bool, lacks []string) *Problem {
	if isUnreachable {
		return &Problem{
			Text:  "your keeper " + host + " could not be reached",
			Cause: "it did not answer the last command, and is not connected now",
			Fix:   "start its node, or correct its address: dockchain config set keeper HOST",
		}
	}
	if len(lacks) == 0 {
		return nil
	}
	text := "your keeper " + host + " lacked " + lacks[0]
	if len(lacks) > 1 {
		text += fmt.Sprintf(" and %d more of your newest releases", len(lacks)-1)
	}
	return &Problem{
		Text:  text + " at the last check",
		Cause: "it has no follow rule for that name, has lost files, or is still fetching",
		Fix: "on the keeper, run dockchain doctor and dockchain pin ls, and dockchain fetch for an image that was " +
			"removed there; leave this node running meanwhile",
	}
}

// LackingRelease is a valid release whose image your keeper does not have.
type LackingRelease struct {
	Name   string        `json:"name"` // as me/REPO:TAG; the tag may have moved since
	Digest digest.Digest `json:"digest"`
	// Restorable means that a claim uploads it: this node has its files, and none of its names is revoked.
	Restorable bool `json:"restorable,omitempty"`
}

// RegistryLacks is the problem of an author whose keeper, the registry namespace, lacks releases. It is nil for none.
func RegistryLacks(namespace string, lacking []LackingRelease) *Problem {
	if len(lacking) == 0 {
		return nil
	}
	const maxNamed = 3
	var names []string
	for _, r := range lacking[:min(len(lacking), maxNamed)] {
		names = append(names, fmt.Sprintf("%s (%.19s)", r.Name, r.Digest))
	}
	if len(lacking) > maxNamed {
		names = append(names, fmt.Sprint(len(lacking)-maxNamed, " more"))
	}
	upload := "to upload one, publish that image again from a machine that has it"
	if slices.ContainsFunc(lacking, func(r LackingRelease) bool { return r.Restorable }) {
		upload = "to upload what this machine has, run dockchain author claim " + namespace
	}
	return &Problem{
		Text:  "your keeper " + namespace + " lacks " + strings.Join(names, ", "),
		Cause: "the registry has deleted or refused such a release, or never got it, so its link needs a peer",
		Fix:   upload + "; to give one up, run dockchain revoke " + lacking[0].Digest.String(),
	}
}

// RegistryLacksDocuments is [RegistryLacks] for n READMEs and file indexes.
func RegistryLacksDocuments(namespace string, n int) *Problem {
	if n == 0 {
		return nil
	}
	return &Problem{
		Text:  fmt.Sprintf("your keeper %s lacks %d of your READMEs and file indexes", namespace, n),
		Cause: "the registry has deleted or refused them",
		Fix:   "run dockchain author claim " + namespace,
	}
}

// RegistryBehind is the problem of an author whose keeper, the registry namespace, may lack her newest entries.
func RegistryBehind(namespace string) *Problem {
	return &Problem{
		Text:  "your keeper " + namespace + " may lack your newest entries",
		Cause: "an upload has failed, or the node has signed by itself, and only commands can upload",
		Fix:   "run dockchain author claim " + namespace + ", or any other command that signs",
	}
}
