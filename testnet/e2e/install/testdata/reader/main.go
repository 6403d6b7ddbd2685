// Reader is the program of a container. It says that it is ready, and then the SHA-256 of each file that a line names.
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
