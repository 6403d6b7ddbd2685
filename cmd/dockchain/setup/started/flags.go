// Package started discovers the command-line flags of dockerd and containerd without contacting them. It reads systemd
// units, distribution files such as /etc/default/docker, and /proc.
package started

import (
	"os"
	"path/filepath"
	"strings"
)

// Flag is an option that a program is started with. dockerd does not start when
// daemon.json has the same setting.
type Flag struct {
	Name  string // the option's long name, without dashes
	Value string
	From  string // the file or process in which the flag was found
	// Sure is true if the daemon definitely gets the flag, and false if it comes from a file that may be unused.
	Sure bool
}

// Flags are one daemon's flags, collected from all sources.
type Flags []Flag

// Load reads a file. It returns nil and no error if the file does not exist.
type Load func(path string) ([]byte, error)

// longNames maps single-letter flags to their long names.
var longNames = map[string]string{
	"H": "host", "D": "debug", "l": "log-level", "s": "storage-driver", "p": "pidfile", "b": "bridge", "G": "group",
	"c": "config",
}

// Sets reports whether f sets the same option as the given daemon.json key.
func (f Flag) Sets(key string) bool {
	switch f.Name {
	case key, strings.TrimSuffix(key, "s"):
		return true
	}
	return strings.HasSuffix(f.Name, "y") && strings.TrimSuffix(f.Name, "y")+"ies" == key
}

// Find returns the first flag with the given name that the daemon definitely gets. It skips flags from files that may
// be unused.
func (all Flags) Find(name string) (Flag, bool) {
	for _, f := range all {
		if f.Name == name && f.Sure {
			return f, true
		}
	}
	return Flag{}, false
}

// parseFlags extracts the flags and their values from a command line, skipping other words. The from argument names
// the file or process that words came from. sure is false if that is a file which the daemon may not use.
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

// Dockerd returns dockerd's flags from its systemd unit, from files such as /etc/default/docker, and from the running
// process.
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

// runningFlags returns the flags of running dockerd processes, except those in containers or from snap. If the
// default pid file names one of them, that is the system's daemon, and the others are ignored.
func runningFlags(root string) Flags {
	var all Flags
	systemPID, _ := os.ReadFile(filepath.Join(root, "run", "docker.pid"))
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
		pid := filepath.Base(dir)
		flags := parseFlags(words[1:], "process "+pid+", which is running", true)
		if pid == strings.TrimSpace(string(systemPID)) {
			return flags
		}
		all = append(all, flags...)
	}
	return all
}

type assignment struct{ name, text string }

// parseAssignments returns the NAME=VALUE lines of a shell or systemd environment file.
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

// shellWords splits text at unquoted whitespace and removes the quotes.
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
