package causalcheck

// Contract is what a store promises where stores legally differ. docs/reference/tables.md defines each field and its default,
// which the zero value selects. Verbs have the names of that page, such as "putIf".
type Contract struct {
	Consistency string   `json:"consistency,omitempty"` // eventual, session, causal or linearizable
	Scope       string   `json:"scope,omitempty"`       // key, namespace or all
	Siblings    bool     `json:"siblings,omitempty"`    // concurrent values of a key are all kept
	Keys        []string `json:"keys"`
	Binary      bool     `json:"-"` // values are arbitrary bytes instead of text
	Sorted      bool     `json:"sorted,omitempty"`
	Ranges      []string `json:"ranges"` // of gt, gte, lt, lte, reverse and limit
	Steps       []Op     `json:"steps"`
	Cursors     string   `json:"cursors,omitempty"` // weak, snapshot or live
	Atomic      []string `json:"atomic"`            // verbs; an empty list that is not nil also exempts Operations
	Isolated    bool     `json:"isolated,omitempty"`
	Persistent  bool     `json:"persistent,omitempty"`
	Durability  string   `json:"durability,omitempty"` // write, sync or close
	Survives    []string `json:"survives"`             // of crash, power-loss and io-error

	ConcurrentClose bool `json:"concurrent_close,omitempty"` // calls may overlap and follow Close, and then fail or work
	StableResults   bool `json:"stable_results,omitempty"`   // a returned string or slice never changes afterwards

	Evicts         *bool    `json:"evicts"`
	Capacity       int      `json:"capacity,omitempty"`
	Eviction       string   `json:"eviction,omitempty"` // lru or fifo
	TTLMillis      int      `json:"ttl_ms,omitempty"`
	ExactExpiry    []string `json:"exact_expiry"` // verbs
	UpdatesKeepTTL *bool    `json:"updates_keep_ttl"`

	Queue            string   `json:"queue,omitempty"` // fifo or any
	Duplicates       *bool    `json:"duplicates"`
	RedeliveryMillis int      `json:"redelivery_ms,omitempty"`
	LagMillis        int      `json:"lag_ms,omitempty"`
	Watch            []string `json:"watch"`
	Untested         []string `json:"untested"`

	Offsets     string `json:"offsets,omitempty"`      // of a log: dense, sparse or none
	Retention   bool   `json:"retention,omitempty"`    // it may drop its oldest records at any time
	SingleTopic bool   `json:"single_topic,omitempty"` // it ignores the name of the topic

	// DetectsCorruption has shell patterns for the names of the files in which the store detects any damage.
	DetectsCorruption []string `json:"detects_corruption,omitempty"`

	Points     []string    `json:"points,omitempty"` // names of Buggify and Sometimes that some run has to reach
	Dictionary *Dictionary `json:"dictionary,omitempty"`

	// Of a set of nodes: see docs/reference/networks.md.
	Links           string `json:"links,omitempty"` // datagram, ordered, at-least-once, reliable, fifo or tcp
	Restarts        *bool  `json:"restarts,omitempty"`
	SkewMillis      *int   `json:"skew_ms,omitempty"`
	FailoverMillis  int    `json:"failover_ms,omitempty"`
	EndlessMessages bool   `json:"endless_messages,omitempty"`

	KeptNeedsSync bool     `json:"kept_needs_sync,omitempty"` // a crash may undo the changes of Kept since the last finished sync
	Tolerates     *int     `json:"tolerates,omitempty"`       // so many nodes may stay down or cut off while the others serve
	TakesNode     []string `json:"takes_node,omitempty"`      // the names of Ways with MaintainNode
	RemovesNode   []string `json:"removes_node,omitempty"`    // the same, if that node need not serve afterwards
	Raft          bool     `json:"raft,omitempty"`            // checks each OfferState by the rules of Raft
}

// Dictionary has the store's own keys, values, sizes and durations. Runs use them and their neighbours.
type Dictionary struct {
	Keys            []string `json:"keys,omitempty"`
	Values          []string `json:"values,omitempty"`
	Sizes           []int    `json:"sizes,omitempty"` // in bytes
	DurationsMillis []int    `json:"durations,omitempty"`
}

// Bool returns a pointer to b, for the fields whose default is not false.
func Bool(b bool) *bool { return &b }

// Int returns a pointer to i, for the fields whose default is not 0.
func Int(i int) *int { return &i }

func (c Contract) declared() any {
	wire := struct {
		Contract
		Values string `json:"values,omitempty"`
		Atomic any    `json:"atomic"`
	}{Contract: c, Atomic: c.Atomic}
	if c.Binary {
		wire.Values = "bytes"
	}
	if c.Atomic != nil && len(c.Atomic) == 0 {
		wire.Atomic = false
	}
	return wire
}

func (c Contract) watchesAre(promise string) bool { return contains(c.Watch, promise) }

func (c Contract) hasStep(op Op) bool { return c.Steps == nil || contains(c.Steps, op) }

func contains[T comparable](list []T, wanted T) bool {
	for _, given := range list {
		if given == wanted {
			return true
		}
	}
	return false
}
