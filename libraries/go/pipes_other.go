//go:build !linux

package causalcheck

// The program runs only on Linux. This file lets the other tests of a user's package compile elsewhere.

import (
	"errors"
	"os"
)

func takeStdout() (*os.File, error) { return nil, errors.New("causalcheck runs only on Linux") }

func privatePipe(descriptor int) *os.File { return os.NewFile(uintptr(descriptor), "causalcheck") }
