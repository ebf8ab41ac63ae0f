package advice_test

import (
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These problems start or end in an ungoverned namespace, which the default installation does not have.
func TestAdvice_InUngovernedNamespace(t *testing.T) {
	useLabelledOnly(t)
	t.Run("adoption of a shared pool", checkAdoptionOfSharedPool)
	checkCases(t, ungovernedCases)
	t.Run("a node agent keeps its nodes", checkNodeAgentKeepsItsNodes)
	t.Run("a restart waits for adoption", checkRestartWaitsForAdoption)
	t.Run("undo leaves status clean", checkUndoLeavesStatusClean)
	t.Run("status reports an open reservation", checkStatusReportsOpenReservation)
}

// useLabelledOnly replaces the package's cluster until the test ends. The test must not be parallel.
func useLabelledOnly(t *testing.T) {
	t.Helper()
	sharedPlane, sharedInstallation := cp, installed
	t.Cleanup(func() {
		cp, installed = sharedPlane, sharedInstallation
		objects.Must(t, connectActors())
	})
	cp = controlplane.ForTest(t, controlplane.Options{})
	objects.Must(t, setUp(t.Context(), platform.Options{Values: []string{platform.LabelledOnly}}))
}
