module example/raft

go 1.19

require (
	causalcheck v0.0.0
	github.com/hashicorp/raft v1.1.2
)

require (
	github.com/armon/go-metrics v0.3.4 // indirect
	github.com/fatih/color v1.7.0 // indirect
	github.com/hashicorp/go-hclog v0.11.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-msgpack v0.5.5 // indirect
	github.com/hashicorp/golang-lru v0.5.4 // indirect
	github.com/mattn/go-colorable v0.1.13 // indirect
	github.com/mattn/go-isatty v0.0.17 // indirect
	golang.org/x/sys v0.3.0 // indirect
)

replace causalcheck => ../../../libraries/go

// Debian's package golang-github-hashicorp-raft-dev. To download Raft instead, delete this block and run `go mod tidy`.
replace (
	github.com/armon/go-metrics => /usr/share/gocode/src/github.com/armon/go-metrics
	github.com/fatih/color => ./nocolor
	github.com/hashicorp/go-hclog => /usr/share/gocode/src/github.com/hashicorp/go-hclog
	github.com/hashicorp/go-immutable-radix => /usr/share/gocode/src/github.com/hashicorp/go-immutable-radix
	github.com/hashicorp/go-msgpack => /usr/share/gocode/src/github.com/hashicorp/go-msgpack
	github.com/hashicorp/golang-lru => /usr/share/gocode/src/github.com/hashicorp/golang-lru
	github.com/hashicorp/raft => /usr/share/gocode/src/github.com/hashicorp/raft
	github.com/mattn/go-colorable => /usr/share/gocode/src/github.com/mattn/go-colorable
	github.com/mattn/go-isatty => /usr/share/gocode/src/github.com/mattn/go-isatty
	golang.org/x/sys => /usr/share/gocode/src/golang.org/x/sys
)
