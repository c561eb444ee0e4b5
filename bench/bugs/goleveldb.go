// Shows without CausalCheck what docs/results/bugs.md says against goleveldb. That page has the command.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

// failingDisk loses power as soon as CURRENT names a manifest that was never synced.
type failingDisk struct {
	storage.Storage
	folder string
	synced map[storage.FileDesc]bool
}

type watchedFile struct {
	storage.Writer
	onSync func()
}

func (file watchedFile) Sync() error {
	file.onSync()
	return file.Writer.Sync()
}

func (disk failingDisk) Create(name storage.FileDesc) (storage.Writer, error) {
	writer, err := disk.Storage.Create(name)
	return watchedFile{writer, func() { disk.synced[name] = true }}, err
}

func (disk failingDisk) SetMeta(manifest storage.FileDesc) error {
	if err := disk.Storage.SetMeta(manifest); err != nil || disk.synced[manifest] {
		return err
	}
	check(disk.Close())
	check(os.Truncate(filepath.Join(disk.folder, manifest.String()), 0))
	_, err := leveldb.OpenFile(disk.folder, nil)
	fmt.Println("goleveldb: the open after the power loss returned:", err)
	check(os.RemoveAll(disk.folder))
	os.Exit(0)
	return nil
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	folder, err := os.MkdirTemp("", "goleveldb-")
	check(err)
	defer os.RemoveAll(folder)
	db, err := leveldb.OpenFile(folder, nil)
	check(err)
	check(db.Put([]byte("a"), []byte("v"), &opt.WriteOptions{Sync: true}))
	check(db.Close())

	files, err := storage.OpenFile(folder, false)
	check(err)
	_, err = leveldb.Open(failingDisk{files, folder, map[storage.FileDesc]bool{}}, nil)
	check(err)
	fmt.Println("goleveldb: not reproduced")
}
