module example/bbolt

go 1.19

require (
	causalcheck v0.0.0
	go.etcd.io/bbolt v1.3.6
)

require golang.org/x/sys v0.3.0 // indirect

replace causalcheck => ../../libraries/go

// Debian's package golang-github-coreos-bbolt-dev. To download bbolt instead, delete this block and run `go mod tidy`.
replace (
	go.etcd.io/bbolt => /usr/share/gocode/src/go.etcd.io/bbolt
	golang.org/x/sys => /usr/share/gocode/src/golang.org/x/sys
)
