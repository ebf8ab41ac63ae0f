// Package cmd_test runs each command as a user would, through the root command. The name of a file
// starts with its command.
//
// These tests share one package because each test binary that runs a command has to link the whole
// CLI. Tests of a command's unexported functions are beside its code. So are all tests of check and ui.
package cmd_test

import (
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
