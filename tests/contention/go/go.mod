module contention

go 1.19

require causalcheck v0.0.0

replace causalcheck => ../../../libraries/go
