//go:build long

package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

var audienceBefore = flag.String("audience-before", "",
	"the `program` of commit 4ea78d7; TestAudienceTable then checks it against the results in brackets")

const audienceTable = "testdata/audience.txt"

// A sign is what a job is given. The job runs "dockchain run --detach", and then offers an image in each way.
type sign struct {
	env         []string // for all of its commands; $NAME stands for a file or value of the lab
	commandEnv  []string // for those after run
	config      string
	runFlags    []string
	network     string // the value of --network, and of the API's header
	privateName bool   // publish has no --as, and the image is called localhost:5000/acme/bob/…
}

var audienceSigns = map[string]sign{
	"none":                      {},
	"flag-acme":                 {env: []string{"DOCKCHAIN_INVITATION=$invitation"}, network: "acme"},
	"variable-acme":             {commandEnv: []string{"DOCKCHAIN_NETWORK=acme"}},
	"variable-acme+flag":        {commandEnv: []string{"DOCKCHAIN_NETWORK=acme"}, network: "public"},
	"setting-acme":              {config: `network = "acme"`, runFlags: []string{"--network", "public"}},
	"setting-acme+variable":     {config: `network = "acme"`, env: []string{"DOCKCHAIN_NETWORK=public"}},
	"default-acme":              {config: `default_network = "acme"`},
	"invitation":                {env: []string{"DOCKCHAIN_INVITATION=$invitation"}},
	"invitation-setting":        {config: `invitation = "$invitation"`},
	"invitation-run":            {runFlags: []string{"--invitation", "$invitation"}},
	"invitation-expired":        {commandEnv: []string{"DOCKCHAIN_INVITATION=$expired"}},
	"invitation+flag":           {env: []string{"DOCKCHAIN_INVITATION=$invitation"}, network: "public"},
	"invitation+variable":       {env: []string{"DOCKCHAIN_INVITATION=$invitation", "DOCKCHAIN_NETWORK=public"}},
	"invitation+default":        {env: []string{"DOCKCHAIN_INVITATION=$invitation"}, config: `default_network = "public"`},
	"invitation+run-flag":       {env: []string{"DOCKCHAIN_INVITATION=$invitation"}, runFlags: []string{"--network", "public"}},
	"public-key":                {env: []string{"DOCKCHAIN_CI_KEY=$publicKey"}},
	"public-key+invitation":     {env: []string{"DOCKCHAIN_CI_KEY=$publicKey"}, commandEnv: []string{"DOCKCHAIN_INVITATION=$invitation"}},
	"public-key+variable-acme":  {env: []string{"DOCKCHAIN_CI_KEY=$publicKey", "DOCKCHAIN_NETWORK=acme"}},
	"public-key+setting-acme":   {env: []string{"DOCKCHAIN_CI_KEY=$publicKey"}, config: `network = "acme"`},
	"public-key+run-flag-acme":  {env: []string{"DOCKCHAIN_CI_KEY=$publicKey"}, runFlags: []string{"--network", "acme"}},
	"private-key":               {env: []string{"DOCKCHAIN_CI_KEY=$privateKey"}},
	"private-name":              {privateName: true},
	"private-name+flag":         {privateName: true, network: "public"},
	"empty-invitation":          {env: []string{"DOCKCHAIN_INVITATION="}},
	"empty-invitation+flag":     {env: []string{"DOCKCHAIN_INVITATION="}, network: "public"},
	"empty-invitation+variable": {env: []string{"DOCKCHAIN_INVITATION="}, commandEnv: []string{"DOCKCHAIN_NETWORK=public"}},
	"empty-invitation+default":  {env: []string{"DOCKCHAIN_INVITATION="}, config: `default_network = "public"`},
	"empty-invitation+key":      {env: []string{"DOCKCHAIN_INVITATION=", "DOCKCHAIN_CI_KEY=$publicKey"}},
	"empty-invitation-run":      {runFlags: []string{"--invitation", ""}},
	"empty-invitation-setting":  {config: `invitation = ""`},
	"empty-invitation+run-flag": {runFlags: []string{"--invitation", "", "--network", "public"}},
	"empty-network-run":         {runFlags: []string{"--network", ""}},
}

var (
	audienceHistories = []string{"new", "cache", "running", "member", "author"}
	audienceWays      = []string{"publish", "share", "repo-set", "push", "api", "temp-node"}
)

// An audienceRow is a line of audienceTable.
type audienceRow struct {
	sign, history string
	want          []string // for each of audienceWays
}

func readAudienceTable(t *testing.T) (rows []audienceRow) {
	b, err := os.ReadFile(audienceTable)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || fields[0] == "#" {
			continue
		}
		row := audienceRow{sign: fields[0], history: fields[1]}
		for _, cell := range fields[2:] {
			now, before, differs := strings.Cut(strings.TrimSuffix(cell, ")"), "(")
			if differs && *audienceBefore != "" {
				now = before
			}
			row.want = append(row.want, now)
		}
		rows = append(rows, row)
	}
	if want := len(audienceSigns) * len(audienceHistories); len(rows) != want {
		t.Fatalf("%s has %d rows, want one for each sign and history: %d", audienceTable, len(rows), want)
	}
	return rows
}

// Whatever a job is given, and whatever its data directory did before, the table says who gets its image.
func TestAudienceTable(t *testing.T) {
	t.Parallel()
	rows := readAudienceTable(t)
	if *audienceBefore == "" {
		checkRunningAgrees(t, rows)
	}
	// The sample always has the leaks that the rule was made for.
	leaks := []string{
		"invitation/cache", "invitation/running", "variable-acme/member", "private-key/running", "private-name/member",
		"empty-invitation-run/running",
	}
	sample := testenv.Sample(t, rows, 2)
	lab := newAudienceLab(t)
	for i, row := range rows {
		name := row.sign + "/" + row.history
		isSampled := slices.ContainsFunc(sample, func(r audienceRow) bool { return r.sign+"/"+r.history == name })
		if !isSampled && !slices.Contains(leaks, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := lab.newJob(t, fmt.Sprint("r", i), audienceSigns[row.sign]).offerInEveryWay(row.history)
			if !slices.Equal(got, row.want) {
				t.Errorf("%s %s: for %v, got %v, want %v", row.sign, row.history, audienceWays, got, row.want)
			}
		})
	}
}

// checkRunningAgrees checks that rows give a job's images to the same people, whether it starts the node or finds it
// running. It leaves out jobs that cannot start a node, and the temporary node, which follows no run.
func checkRunningAgrees(t *testing.T, rows []audienceRow) {
	results := map[string][]string{}
	for _, row := range rows {
		results[row.sign+"/"+row.history] = row.want[:slices.Index(audienceWays, "temp-node")]
	}
	for name := range audienceSigns {
		started, found := results[name+"/cache"], results[name+"/running"]
		if started[0] != "no-node" && !slices.Equal(started, found) {
			t.Errorf("%s: a node that the job starts gives %v, but one that it finds gives %v", name, started, found)
		}
	}
}
