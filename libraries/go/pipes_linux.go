package causalcheck

import (
	"os"
	"syscall"
)

// takeStdout returns standard output, and redirects descriptor 1 to standard error.
func takeStdout() (*os.File, error) {
	descriptor, err := syscall.Dup(1)
	if err != nil {
		return nil, err
	}
	return privatePipe(descriptor), syscall.Dup3(2, 1, 0)
}

// privatePipe keeps a descriptor from the processes that the store starts.
func privatePipe(descriptor int) *os.File {
	syscall.CloseOnExec(descriptor)
	return os.NewFile(uintptr(descriptor), "causalcheck")
}
