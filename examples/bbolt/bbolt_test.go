// Tests bbolt through crashes and power loss. With NO_SYNC=1 it skips its syncs, and the test fails.
package bbolt_test

import (
	"os"
	"testing"

	cc "causalcheck"
	bolt "go.etcd.io/bbolt"
)

func TestPowerLoss(t *testing.T) {
	options := cc.Options{Folder: true, Concurrent: true, Faults: []cc.Fault{cc.Crash, cc.PowerLoss}}
	cc.Check(t, options, func(env *cc.Env) (cc.Bytes, error) {
		// Without this, the test finds that bbolt crashes on a file whose creation a power loss has cut short.
		path := env.Folder + "/db"
		if file, err := os.Stat(path); err == nil && file.Size() <= int64(4*os.Getpagesize()) {
			if err := os.Remove(path); err != nil { // its four pages hold no data yet
				return cc.Bytes{}, err
			}
		}
		db, err := bolt.Open(path, 0o600, &bolt.Options{
			NoSync:       os.Getenv("NO_SYNC") != "",
			FreelistType: cc.Draw(env, "freelist", bolt.FreelistArrayType, bolt.FreelistMapType),
		})
		if err != nil {
			return cc.Bytes{}, err
		}
		name := []byte("bucket")
		batch := func(steps []cc.Step[[]byte, []byte]) error {
			return db.Update(func(tx *bolt.Tx) error {
				bucket, err := tx.CreateBucketIfNotExists(name)
				for _, step := range steps {
					if err == nil && step.Op == cc.OpPut {
						err = bucket.Put(step.Key, step.Value)
					} else if err == nil {
						err = bucket.Delete(step.Key)
					}
				}
				return err
			})
		}
		return cc.Bytes{
			Put:    func(k, v []byte) error { return batch([]cc.Step[[]byte, []byte]{{Op: cc.OpPut, Key: k, Value: v}}) },
			Delete: func(k []byte) error { return batch([]cc.Step[[]byte, []byte]{{Op: cc.OpDelete, Key: k}}) },
			Get: func(k []byte) (value []byte, found bool, err error) {
				err = db.View(func(tx *bolt.Tx) error {
					held := tx.Bucket(name).Get(k) // valid only in the transaction
					value, found = append(value, held...), held != nil
					return nil
				})
				return value, found, err
			},
			Batch: batch, Close: db.Close,
			Contract: cc.Contract{Persistent: true, Atomic: []string{"batch"}},
		}, batch(nil)
	})
}
