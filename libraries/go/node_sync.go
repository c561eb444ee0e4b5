package causalcheck

// This file makes the Kept of a node durable.

// disk outlasts the crashes of its node.
type disk struct {
	syncMillis int64
	copies     int
	durable    keptCopy
}

type keptCopy struct {
	kept   any // a pointer
	number int
}

// Sync starts to make Kept durable, as it is now. When that is done, it calls done, which may be nil, and resolves the future.
// So node.Sync(nil).Wait() blocks as a file's Sync does. Syncs end in order. See Contract.KeptNeedsSync.
//
// If a mutex guards Kept, hold it for Sync and release it before Wait.
func (n *Node[M, S]) Sync(done func()) *Future[struct{}] {
	synced := NewFuture[struct{}](n)
	n.life.sync(func() {
		if done != nil {
			done()
		}
		synced.Resolve(struct{}{})
	})
	return synced
}

// SyncNow makes Kept durable at once, and takes no virtual time.
func (n *Node[M, S]) SyncNow() {
	defer n.life.enter().Unlock()
	if n.life.isAlive {
		n.life.endSync(n.life.beginSync())
	}
}

func (l *life) sync(done func()) {
	defer l.enter().Unlock()
	if !l.isAlive {
		return
	}
	n, copied := l.network, l.beginSync()
	n.note(l.node, "sync", "")
	if due := n.clock + l.node.disk.syncMillis; due > l.lastSyncDue {
		l.lastSyncDue = due
	}
	n.queue.add(&event{due: l.lastSyncDue, node: l.node, life: l, fire: func() {
		lock := l.enter()
		l.endSync(copied)
		lock.Unlock()
		done()
	}})
	n.watchForStorm(l.node, 0)
}

func (l *life) beginSync() keptCopy {
	l.network.told.Syncs = true
	l.node.disk.copies++
	return keptCopy{l.copyOfKept(l.node.kept), l.node.disk.copies}
}

func (l *life) endSync(copied keptCopy) {
	if copied.number > l.node.disk.durable.number {
		l.node.disk.durable = copied
	}
	l.network.note(l.node, "synced", "")
}

func (l *life) copyOfKept(kept any) any {
	copied, err := deepCopy(kept)
	if err != nil {
		l.network.fail(l.node, misuse("Kept "+err.Error()))
	}
	return copied
}
