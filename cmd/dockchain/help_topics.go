package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// allTopic is the name of the help topic that lists every command.
const allTopic = "all"

func newAllTopic() *cobra.Command {
	return &cobra.Command{Use: allTopic, Short: "Every command"}
}

func newSigningTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "signing",
		Short: "Compare alias, trust, endorse, attest, vouch and judgement",
		Long: `Six commands record what you think of people and images. Most users need only alias and trust.

These stay on your node:

  alias      Gives an AUTHOR a short name, so that you can write alice/app:1.0.
  trust      Lists the PEOPLE whose signatures count, and the images that need them. Your node
             refuses images that break these rules.

These add a signed entry to your log, which everyone in your network can read:

  endorse    Approves an IMAGE. It counts as your signature in the rules of anyone who trusts you.
  attest     Attaches a statement to an IMAGE, such as an SBOM or a scan. It is not an approval.
  vouch      Supports an AUTHOR's quota. Nodes that have an alias for you keep more of that
             author's log. It approves no image.
  judgement  Recommends an AUTHOR's opinions. For anyone who trusts you, they count a little in
             the standing of images. That author cannot sign for you.`,
	}
}

func newExitCodesTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "exit-codes",
		Short: "Exit codes",
		Long: `Exit codes of all commands:

    0  done
    1  an error
    2  the command line, a reference or a magnet link does not parse
    3  only part of the work was done; dockchain diff: only logs and caches differ
    4  not permitted
   10  not found, or nobody had it within --timeout
   11  no node is running
   12  verification failed; dockchain diff: the images differ
   78  a service did not start, and a restart would not help; only dockchain run under systemd
       ($NOTIFY_SOCKET)
  130  interrupted`,
	}
}

func newOutputTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "output",
		Short: "Fields of -o json, for each command",
		Long: `Data goes to stdout and everything else to stderr. -o json prints one document,
-o jsonl one line for each element of a list, -o name the names alone. Fields
in brackets are left out when empty; more may be added, none change meaning.
At a terminal, tables are cut to its width; -o wide prints all columns.

publish        ref digest author magnet size layers entry [existed foreign
               referrers]
fetch          ref digest author magnet verdict size bytes_from_peers
               bytes_from_disk seconds [bytes_on_wire sources loaded
               exported foreign]
search         a list of: ref digest magnet author [title] description [labels
               platforms] size created local score [other_tags via]
load           archive images required provided signers; each signer has name state
               [why]
save           image archive size [existed] signatures
verify         ref [digest author magnet] local verdict [foreign]
verify --all   images; each has id names state why [ref author]
show           what search has, and media_type entry log_size [revoked blobs
               holders]; each blob has digest size [infohash] local
trust          people rules file [problem notes]; each person has name keys, each key
               id [names fault], each rule images signatures [of]
alias add      name author
alias ls       a list of: name author
status         version network peer author home addresses peers authors entries
               releases images [stored_images] blobs bytes [site transfers today limits] storage
               started [frozen thaws copies]; each copy has addr [seen_by] signs
               [decided] seen; site has [off name] neighbours members [differ since];
               today has what stats registries has, of all registries;
               limits has limits authors entries bytes largest given_up refused; storage has
               used [quota] free [keep_free] pinned [lent keep_seeders pins] gc_runs
               gc_bytes gc_evicted refused [gc_last containerd]; each transfer has
               target done total rate peers started
limits         upload download limit_lan upload_rate download_rate classes paused
               [paused_by paused_until changed window next] connections budget
               torrents_loaded torrents_active unreachable banned refused; each class
               has class upload download upload_rate download_rate uploaded downloaded
               connections; budget has connections connections_per_torrent peers
               request_memory
status --watch  a document each second: time peers transfers limits; transfers are those
               of status, limits is that of limits
status --site  a list of: peer [name silent version started] peers images bytes
               [today rate_limits quota free last_contact reason]
preheat        a list of: peer [name] image state [digest] size seconds [code why]
peers          a list of: id [addrs] connected [direction latency_ms agent road
               near punched site name address bytes_from bytes_to] score [reasons]
index rebuild  entries
ledger log     author size root [frozen] entries; each entry has author index
               type about signed_by
ledger show    author index type about signed_by statement
ledger prove   ref author entry kind proof [dates manifests]
ledger verify  kind [ref digest infohash] entry origin size root; the entry is
               that of ledger show
ledger export  author dir size
author         author keys verifier_keys threshold next next_threshold size work
               vouches room used retired [frozen thaws] can_sign, of every author command
               but create
author create  author network home work [existed]
revoke         what author entry [existed]
witness show   key address [policy] cosigned; each of those has origin [author]
               size root time
witness list   a list of: origin [author] size root time
witness key    name key [address] line
witness policy  witnesses groups logs quorum; each witness has name key [url
               answer why], each group name threshold members
witness check  author [entry] log_size size [time] policy required asked of unknown
               quorum why witnesses; each witness has name key [time]
stats          a list of: name pushes pulls stars deletes mounts untagged_pushes
               [first_push last_push first_pull last_pull deleted] bytes_pushed
               bytes_pulled actors tags [actor_names]
stats REPO     the same, and history by_tag by_actor; each day has day pushes pulls
               deletes bytes_pushed bytes_pulled, each tag tag [digest] pushes pulls
               [last_push last_pull deleted], each actor name pushes pulls first last
stats --drec   repositoryname [firstpushed lastpushed firstpulled lastpulled] numpulls
               numpushs numstars actors; without REPO a list of these
stats registries  a list of: registry [day] pulls asked bytes_from_peers
               bytes_from_neighbours bytes_from_upstream bytes_from_disk bytes_saved
events odd     a list of: id at [endpoint] reason event, the endpoint of dead ones
events dead    the same
run            [registry mirror events metrics] api socket peer [bittorrent], once the node
               serves; the same as addresses of status and as the document of
               --ready-file
stop           home stopped
restart        home restarted addresses; the addresses are those of run
config get     key value source [origin note]
config list    a list of what config get has
config set     file keys changed; config unset has the same
config path    file
pulls          a list of: id started name [digest client] state bytes_from_peers
               bytes_from_neighbours bytes_from_upstream bytes_from_disk seconds [why
               answer_seconds queue_seconds neighbour_wait_seconds registry_seconds
               neighbour_seconds peer_seconds member]
pin            a list of: digest [ref infohash magnet] size added [follows] whole
               [holders counted docker loader]
pin ls         pins follows [loader]; each pin is that of pin, each of follows has name added
               [digest error checked docker]; -o jsonl lists the pins
rm             a list of: ref [names] digest freed [left notes]
gc             [dry_run] items freed used quota images files recent seconds;
               each item has kind [name] digest bytes why; -o jsonl lists the items
backup         file size format program made network author data_format images
               [without_cache] logs entries names pins records files bytes
restore        home [settings] asks, and of the backup what backup has after size
repair         a list of: home repaired records [set_aside] lost fillable doubts;
               each loss has kind [from to note], as has each of returned in a restore after it
doctor         a list of: check state text [cause mend tip]
setup          client files [notes] next; each file has path action content
quickstart     magnet digest author verdict bytes_from_peers seconds docker_ran
               [homes]
version        version go platform

A verdict has accepted and reasons, a list of: rule ok text. Sizes are bytes,
times RFC 3339, scores of peers from -1 to 1.`,
	}
}

func newEnvironmentTopic() *cobra.Command {
	var list strings.Builder
	for _, g := range flagKeys() {
		list.WriteString("\n" + g.title + ":\n")
		for _, k := range g.keys {
			fmt.Fprintf(&list, "  --%-20s  %-30s %s = %s\n", k.flagName(), k.envVar(), k.inTable(), k.valueSyntax())
		}
	}
	return &cobra.Command{
		Use:   "environment",
		Short: "Environment variables and the configuration file",
		Long: `Each flag of dockchain run can also be set in the environment or in the configuration file.
A flag overrides the environment, which overrides the file, which overrides the default.
dockchain config set saves a setting, and dockchain config list shows where each comes from.
Other commands use a setting only for a flag that means the same, such as doctor --registry.

The configuration file is the one that --config or $DOCKCHAIN_CONFIG names, else
$XDG_CONFIG_HOME/dockchain/config.toml, where $XDG_CONFIG_HOME defaults to ~/.config. It is TOML,
and unknown keys are errors. The file must be readable. If the default file's folder is out of
reach, commands warn and continue without it.

The data directory is the one that --home or $DOCKCHAIN_HOME names, else
$XDG_DATA_HOME/dockchain, where $XDG_DATA_HOME defaults to ~/.local/share. If none is named and
that does not exist, commands use the service of the package, if there is one.

On a node with several networks, default_network = "NAME" or $DOCKCHAIN_DEFAULT_NETWORK chooses the
one that commands such as publish and search use without --network.

Lists in the environment are separated by commas. DOCKER_HOST names the Docker Engine, as it
does for docker. DOCKCHAIN_CI_KEY holds the secret of a job; see dockchain author ci-key --help.

Flag, environment, and key in the file:
` + list.String() + `
Some tables exist only in the file: [notifications] and [journal] (dockchain help
notifications), [door] and [upstream] (dockchain help registry), and [limits] (dockchain limits
--help).`,
	}
}
