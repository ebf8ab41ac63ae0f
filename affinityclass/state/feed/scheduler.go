package feed

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
)

// Scheduler reads the configuration of kube-scheduler from a file; "" stands for none, and
// gives nil. The error says where in the file something is wrong.
func (s Source) Scheduler(file string) (scheduler *placement.Scheduler, err error) {
	if file == "" {
		return nil, nil
	}
	err = s.open(file, s.documents(func(reader *manifest.Reader) error {
		scheduler, err = schedulerconfig.Read(reader)
		return err
	}))
	if err != nil {
		return nil, fmt.Errorf("read the scheduler's configuration: %w", err)
	}
	return scheduler, nil
}
