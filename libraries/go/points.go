package causalcheck

// This file has Buggify and Sometimes, as docs/spec/table-protocol.md#points defines them. The harness decides which visits are true.

import "sync"

// Buggify is usually false. When the test makes it true, the store takes a rare path, such as failing this write.
// See docs/guide/points.md. Any goroutine may call it.
func (e *Env) Buggify(name string) bool {
	if n := e.network; n != nil {
		n.lock.Lock()
		defer n.lock.Unlock()
		return n.current.life.buggify(name)
	}
	_, isTrue := points.visit(name, noNode)
	return isTrue
}

// Sometimes names a condition that has to be true in some run. Any goroutine may call it.
func (e *Env) Sometimes(name string, condition bool) { points.sometimes(name, condition) }

// Buggify is as that of Env, and false after the node's crash.
func (n *Node[M, S]) Buggify(name string) bool {
	n.life.network.lock.Lock()
	defer n.life.network.lock.Unlock()
	return n.life.buggify(name)
}

// Sometimes is as that of Env, and does nothing after the node's crash.
func (n *Node[M, S]) Sometimes(name string, condition bool) {
	n.life.network.lock.Lock()
	defer n.life.network.lock.Unlock()
	if n.life.isAlive {
		points.sometimes(name, condition)
	}
}

func (l *life) buggify(name string) bool {
	if !l.isAlive {
		return false
	}
	number, isTrue := points.visit(name, l.node.id)
	if n := l.network; isTrue {
		n.scheduler.notice(l)
		n.told.Fired = append(n.told.Fired, n.trace("fired", l.node.id, number))
	}
	return isTrue
}

const noNode = -1

type armedPoint struct{ number, skip, node int }

type pointRow struct {
	kind, name string
	isTrue     bool
}

type pointSet struct {
	lock  sync.Mutex
	armed map[string][]armedPoint
	told  map[pointRow]bool // in this run
	rows  [][]any
}

var points = pointSet{armed: map[string][]armedPoint{}, told: map[pointRow]bool{}}

func (p *pointSet) tell(row pointRow) {
	if !p.told[row] {
		p.told[row], p.rows = true, append(p.rows, []any{row.kind, row.name, row.isTrue})
	}
}

func (p *pointSet) sometimes(name string, condition bool) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.tell(pointRow{"sometimes", name, condition})
}

// visit returns the number of the armed point that is true, if one is.
func (p *pointSet) visit(name string, node int) (number int, isTrue bool) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if armed := p.armed[name]; len(armed) > 0 {
		left := armed[:0]
		for _, one := range armed {
			if one.node == noNode || one.node == node {
				one.skip--
			}
			if one.skip >= 0 {
				left = append(left, one)
			} else if !isTrue {
				number, isTrue = one.number, true
			}
		}
		p.armed[name] = left
	}
	if isTrue && node == noNode {
		p.rows = append(p.rows, []any{"fired", number})
	}
	p.tell(pointRow{"buggify", name, isTrue})
	return number, isTrue
}

func (p *pointSet) apply(orders []any) {
	p.lock.Lock()
	defer p.lock.Unlock()
	for _, order := range orders {
		given, arms := order.([]any)
		if !arms {
			p.armed = map[string][]armedPoint{}
			continue
		}
		name, _ := given[1].(string)
		one := armedPoint{Args(given).Int(0), Args(given).Int(2), noNode}
		if given[3] != nil {
			one.node = Args(given).Int(3)
		}
		p.armed[name] = append(p.armed[name], one)
	}
}

func (p *pointSet) disarm() { p.apply([]any{"disarm"}) }

func (p *pointSet) beginRun() {
	p.lock.Lock()
	defer p.lock.Unlock()
	rows := p.rows
	p.told, p.rows = map[pointRow]bool{}, nil
	for _, row := range rows {
		if row[0] != "fired" {
			p.rows = append(p.rows, row)
		}
	}
}

func (p *pointSet) takeRows() (rows [][]any) {
	p.lock.Lock()
	defer p.lock.Unlock()
	rows, p.rows = p.rows, nil
	return rows
}
