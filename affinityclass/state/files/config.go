package files

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
)

// ReadDeliveryConfig reads the server's configuration file, which defines how classes are delivered
// to charts. An empty file name returns the zero configuration.
func ReadDeliveryConfig(file string) (delivery.Config, error) {
	if file == "" {
		return delivery.Config{}, nil
	}
	text, err := ReadYAML(file)
	if err != nil {
		return delivery.Config{}, fmt.Errorf("read the configuration: %w", err)
	}
	config, err := delivery.ReadConfig(text)
	if err != nil {
		return delivery.Config{}, fmt.Errorf("%s: %w", file, err)
	}
	return config, nil
}

// Scheduler reads a KubeSchedulerConfiguration from a file. An empty file name returns nil. Errors
// include the position in the file.
func (s Source) Scheduler(file string) (*placement.Scheduler, error) {
	if file == "" {
		return nil, nil
	}

	var scheduler *placement.Scheduler
	err := s.openFile(file, s.withManifestReader(func(reader *manifest.Reader) (err error) {
		scheduler, err = schedulerconfig.Read(reader)
		return err
	}))
	if err != nil {
		return nil, fmt.Errorf("read the scheduler's configuration: %w", err)
	}
	return scheduler, nil
}
