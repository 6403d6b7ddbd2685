package imagediff

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

var (
	// runRegexp captures the number of build arguments, and their assignments, from a step in an image's history such
	// as "RUN |2 A=1 B=2 /bin/sh -c make". Older builders omit RUN.
	runRegexp = lazyregexp.New(`(?s)^(?:RUN )?\|(\d+) (.*?) /(?:usr/)?bin/`)
	// assignmentRegexp matches NAME= at the start of a word.
	assignmentRegexp = lazyregexp.New(`(?:^| )([A-Za-z_]\w*)=`)
	// automaticArgRegexp matches the names of Dockerfile build arguments that depend on the platform or build machine.
	automaticArgRegexp = lazyregexp.New(
		`^((BUILD|TARGET)(PLATFORM|OS|OSVERSION|ARCH|VARIANT|STAGE)|(?i:(https?|ftp|no|all)_proxy))$`)
)

// addHistoryArgs adds the build arguments found in an image config's history to r, unless r is known to have them all.
// The result is a guess: the history omits earlier Dockerfile stages, and does not quote values.
func (r *recipe) addHistoryArgs(history []string) {
	if r.hasAllArgs {
		return
	}
	found := map[string]string{}
	for _, step := range stepsAfterBase(history) {
		maps.Copy(found, parseStepArgs(step))
	}
	maps.DeleteFunc(found, func(name, value string) bool {
		_, isKnown := r.args[name]
		return isKnown || value == "" || automaticArgRegexp().MatchString(name)
	})
	if len(found) == 0 {
		r.warn("no provenance lists all build arguments, so the script may lack some")
		return
	}
	maps.Copy(r.args, found)
	r.warn("no provenance lists all build arguments; the script takes %.200s from the image's history, and may "+
		"lack others", strings.Join(slices.Sorted(maps.Keys(found)), ", "))
}

// stepsAfterBase removes the base image's steps from a history. It assumes that they end with the last CMD or
// ENTRYPOINT after which files were added.
func stepsAfterBase(history []string) []string {
	addsFiles := false
	for i, step := range slices.Backward(history) {
		instruction, _, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(step, "/bin/sh -c #(nop)")), " ")
		if addsFiles && (instruction == "CMD" || instruction == "ENTRYPOINT") {
			return history[i+1:]
		}
		addsFiles = addsFiles || strings.HasPrefix(instruction, "|") ||
			slices.Contains([]string{"RUN", "COPY", "ADD", "/bin/sh"}, instruction)
	}
	return history
}

// parseStepArgs returns the build arguments in an ARG or RUN step of a history.
func parseStepArgs(step string) map[string]string {
	if text, ok := strings.CutPrefix(step, "ARG "); ok {
		return splitAssignments(text, -1)
	}
	if m := runRegexp().FindStringSubmatch(step); m != nil {
		count, _ := strconv.Atoi(m[1]) // the largest int on overflow
		return splitAssignments(m[2], count)
	}
	return nil
}

// splitAssignments splits "A=1 B=two words" into at most limit values. A negative limit means all.
func splitAssignments(text string, limit int) map[string]string {
	values, end := map[string]string{}, len(text)
	for _, at := range slices.Backward(assignmentRegexp().FindAllStringSubmatchIndex(text, limit)) {
		name := text[at[2]:at[3]]
		values[name], end = text[at[1]:end], at[0]
	}
	return values
}
