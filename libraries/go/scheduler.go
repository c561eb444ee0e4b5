package causalcheck

// scheduler runs the user's code for the loop of a network. Only host and stop are called without the network's lock.
type scheduler interface {
	// host runs a part of the loop, and returns when that has returned or its goroutine has exited.
	host(loop func())
	// stop ends the scheduler, after all lives have ended.
	stop() error

	// handle runs a handler or timer, and spawn runs code that may wait. Either may be put off until settle.
	handle(l *life, code func())
	spawn(l *life, code func())
	// settle returns when all of the user's code has returned or waits.
	settle()
	// advance moves the network's clock to a later time. It stops earlier if the user's code uses its node meanwhile.
	advance(to int64)

	// notice is called whenever the user's code uses its node.
	notice(l *life)
	// prepareCrash is called before the send at which a node is to die. It reports whether Kept can be copied in that send.
	prepareCrash() bool
	// current returns the calling goroutine, park blocks that goroutine, and unpark lets it go on.
	current() task
	park(task)
	unpark(task)
}

// task stands for a goroutine of a node, which goes on when it receives from the channel.
type task chan struct{}

// newBubble makes the scheduler for Options.Synctest. It is nil before Go 1.25.
var newBubble func(*network) scheduler
