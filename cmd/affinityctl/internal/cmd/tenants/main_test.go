package tenants_test

import (
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
