module causalcheck

go 1.19
