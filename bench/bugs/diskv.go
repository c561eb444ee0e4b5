// Shows without CausalCheck what docs/results/bugs.md says against diskv. That page has the command.
package main

import (
	"fmt"
	"io"
	"os"

	"github.com/peterbourgon/diskv"
)

func must[T any](result T, err error) T {
	check(err)
	return result
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	folder := must(os.MkdirTemp("", "diskv-"))
	defer os.RemoveAll(folder)
	store := diskv.New(diskv.Options{BasePath: folder, CacheSizeMax: 1024})
	check(store.WriteString("a", "old"))

	// These are the steps of Read, with a write before the reader reaches the end of the file.
	reader := must(store.ReadStream("a", false))
	must(io.ReadFull(reader, make([]byte, len("old"))))
	check(store.WriteString("a", "new"))
	must(io.ReadAll(reader))

	fmt.Printf("diskv: got %q, expected \"new\"\n", must(store.Read("a")))
}
