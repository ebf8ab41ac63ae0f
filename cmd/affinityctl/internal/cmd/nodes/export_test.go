package nodes

import (
	"time"

	"github.com/spf13/cobra"
)

// NewWithInterval returns the command with another interval for --watch.
func NewWithInterval(interval time.Duration) *cobra.Command {
	return (&command{interval: interval}).build()
}
