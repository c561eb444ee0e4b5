// Package color stands in for the one that Raft's logger imports. Debian's copy has no go.mod, so no module can use it.
package color

import "fmt"

const FgHiRed, FgHiGreen, FgHiYellow, FgHiBlue, FgHiWhite = 0, 0, 0, 0, 0

type Color struct{}

func New(int) *Color { return &Color{} }

func (*Color) Sprintf(format string, values ...any) string { return fmt.Sprintf(format, values...) }
