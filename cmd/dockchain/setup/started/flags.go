// Package started finds the flags that dockerd and containerd are started with, without
// asking them: in the units of systemd, in the files of settings that distributions have,
// and in the process that runs.
package started

import (
	"os"
	"path/filepath"
	"strings"
)

// Flag is an option that a program is started with. dockerd does not start when
// daemon.json has the same setting.
type Flag struct {
	Name  string // without dashes, in its long form
	Value string
	From  string // the file or process that has it
	// Sure is one that the program gets; others are in files that may or may not be read.
	Sure bool
}

// Flags are those of one program, from several places.
type Flags []Flag

// Load reads a file; nil is one that is not there.
type Load func(path string) ([]byte, error)

// longNames are of the flags that have a letter.
var longNames = map[string]string{"H": "host", "D": "debug", "l": "log-level", "s": "storage-driver", "p": "pidfile", "b": "bridge", "G": "group", "c": "config"}

// Sets tells whether a key of daemon.json is the same setting.
func (f Flag) Sets(key string) bool {
	switch f.Name {
	case key, strings.TrimSuffix(key, "s"):
		return true
	}
	return strings.HasSuffix(f.Name, "y") && strings.TrimSuffix(f.Name, "y")+"ies" == key
}

// Find gives a flag that the program gets for sure.
func (all Flags) Find(name string) (Flag, bool) {
	for _, f := range all {
		if f.Name == name && f.Sure {
			return f, true
		}
	}
	return Flag{}, false
}

// parseFlags reads a command line; what is no flag and no value of one is passed over.
func parseFlags(words []string, from string, sure bool) Flags {
	var all Flags
	for i, w := range words {
		name, ok := strings.CutPrefix(w, "-")
		if !ok {
			continue
		}
		long, isLong := strings.CutPrefix(name, "-")
		name, value, valued := strings.Cut(long, "=")
		if !isLong && len(name) > 0 {
			if name, ok = longNames[name[:1]]; !ok {
				continue
			}
		}
		if !valued && i+1 < len(words) && !strings.HasPrefix(words[i+1], "-") {
			value = words[i+1]
		}
		all = append(all, Flag{Name: name, Value: value, From: from, Sure: sure})
	}
	return all
}

// Dockerd finds what dockerd is started with: by systemd, by the files of settings
// that distributions have for it, and now.
func Dockerd(root string, load Load) (Flags, error) {
	all, units, err := unitFlags(root, dockerUnit, load, unitDirs...)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"etc/default/docker", "etc/sysconfig/docker", "etc/conf.d/docker"} {
		path := filepath.Join(root, name)
		text, err := load(path)
		if err != nil {
			return nil, err
		}
		for _, value := range parseAssignments(text) {
			all = append(all, parseFlags(shellWords(value.text), path, !units)...)
		}
	}
	return append(all, runningFlags(root)...), nil
}

// runningFlags are those of a dockerd that runs on this system, not in a container.
func runningFlags(root string) Flags {
	var all Flags
	dirs, _ := filepath.Glob(filepath.Join(root, "proc", "[0-9]*"))
	here, _ := os.Readlink(filepath.Join(root, "proc", "self", "ns", "mnt"))
	for _, dir := range dirs {
		line, err := os.ReadFile(filepath.Join(dir, "cmdline"))
		words := strings.Split(strings.TrimRight(string(line), "\x00"), "\x00")
		if err != nil || filepath.Base(words[0]) != "dockerd" || strings.HasPrefix(words[0], "/snap/") {
			continue
		}
		if there, err := os.Readlink(filepath.Join(dir, "ns", "mnt")); err == nil && there != here {
			continue
		}
		all = append(all, parseFlags(words[1:], "process "+filepath.Base(dir)+", which is running", true)...)
	}
	return all
}

type assignment struct{ name, text string }

// parseAssignments are the NAME=VALUE lines of a file for the shell or systemd.
func parseAssignments(text []byte) []assignment {
	var out []assignment
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", " ")) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
		name, value, ok := strings.Cut(line, "=")
		if !ok || strings.HasPrefix(line, "#") || strings.ContainsAny(name, " \t") {
			continue
		}
		out = append(out, assignment{name, strings.Join(shellWords(value), " ")})
	}
	return out
}

// shellWords splits a text at its spaces, but for those in quotes.
func shellWords(text string) []string {
	var words []string
	var word strings.Builder
	var quote rune
	inWord := false
	for _, c := range text {
		switch {
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote, inWord = c, true
		case quote == 0 && (c == ' ' || c == '\t' || c == '\n'):
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		default:
			word.WriteRune(c)
			inWord = true
		}
	}
	if inWord {
		words = append(words, word.String())
	}
	return words
}
