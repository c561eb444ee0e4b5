package causalcheck

// This file makes the Kept of a node durable.

// disk outlasts the crashes of its node.
type disk struct {
	syncMillis int64
	durable    any // a pointer
}

// diskWrite returns what is durable after a sync. It does not change its argument.
type diskWrite func(durable any) any

// Sync starts to make Kept durable, as it is now. When that is done, it calls done, which may be nil, and resolves the future.
// So node.Sync(nil).Wait() blocks as a file's Sync does. Syncs end in order. See Contract.KeptNeedsSync.
//
// If a mutex guards Kept, hold it for Sync and release it before Wait.
func (n *Node[M, S]) Sync(done func()) *Future[struct{}] { return n.SyncPart(nil, done) }

// SyncNow makes Kept durable at once, and takes no virtual time.
func (n *Node[M, S]) SyncNow() { n.SyncPartNow(nil) }

// SyncPart is Sync for a part of Kept, as if that had a file of its own. part assigns it, and does nothing else:
//
//	node.SyncPart(func(durable, kept *Disk) { durable.Log = kept.Log }, done)
func (n *Node[M, S]) SyncPart(part func(durable, kept *S), done func()) *Future[struct{}] {
	synced := NewFuture[struct{}](n)
	defer n.life.enter().Unlock()
	if n.life.isAlive {
		n.life.sync(n.writeOf(part), func() {
			if done != nil {
				done()
			}
			synced.Resolve(struct{}{})
		})
	}
	return synced
}

// SyncPartNow is the same at once.
func (n *Node[M, S]) SyncPartNow(part func(durable, kept *S)) {
	l := n.life
	defer l.enter().Unlock()
	if !l.isAlive {
		return
	}
	write := n.writeOf(part)
	l.makeDurable(write)
	for i := range l.syncing {
		l.syncing[i] = append(l.syncing[i], write)
	}
}

func (n *Node[M, S]) writeOf(part func(durable, kept *S)) diskWrite {
	n.life.network.told.Syncs = true
	copied, _ := n.life.copyOfKept(n.life.node.kept).(*S)
	return func(durable any) any {
		if part == nil || copied == nil {
			return copied
		}
		next := *durable.(*S)
		part(&next, copied)
		return &next
	}
}

func (l *life) sync(write diskWrite, done func()) {
	n := l.network
	l.syncing = append(l.syncing, []diskWrite{write})
	n.note(l.node, "sync", "")
	if due := n.clock + l.node.disk.syncMillis; due > l.lastSyncDue {
		l.lastSyncDue = due
	}
	n.queue.add(&event{due: l.lastSyncDue, node: l.node, life: l, fire: func() {
		lock := l.enter()
		l.makeDurable(l.syncing[0]...)
		l.syncing = l.syncing[1:]
		lock.Unlock()
		done()
	}})
	n.watchForStorm(l.node, 0)
}

func (l *life) makeDurable(writes ...diskWrite) {
	for _, write := range writes {
		l.node.disk.durable = write(l.node.disk.durable)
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
