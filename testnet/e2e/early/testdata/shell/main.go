// Shell runs inside a test container. It runs the command in its arguments, or those on standard input, and prints one
// line for each.
package main

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"
)

func main() {
	if len(os.Args) > 1 {
		fmt.Println(run(os.Args[1:]))
		return
	}
	_, _ = os.ReadFile(os.Args[0]) // so that the program outlives its layer
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(run(strings.Fields(lines.Text())))
	}
}

func run(args []string) (string, error) {
	if args[0] == "echo" {
		return args[1], nil
	}
	b, err := os.ReadFile(args[1])
	switch args[0] {
	case "cp":
		return args[2], errors.Join(err, os.WriteFile(args[2], b, 0o644))
	case "sha256sum":
		return fmt.Sprintf("%x", sha256.Sum256(b)), err
	}
	return strings.TrimSpace(string(b)), err
}
