// Reader runs inside a test container. It prints "ready", and then the SHA-256 of each file whose path it reads from
// standard input.
package main

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"os"
)

func main() {
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if b, err := os.ReadFile(lines.Text()); err != nil {
			fmt.Println(err)
		} else {
			fmt.Printf("%x\n", sha256.Sum256(b))
		}
	}
}
