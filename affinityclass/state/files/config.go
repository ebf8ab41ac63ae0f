package files

import (
	"fmt"
	"os"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
)

// ReadDeliveryConfig reads the server's configuration file, which says how classes reach charts;
// without a file nothing is configured.
func ReadDeliveryConfig(file string) (delivery.Config, error) {
	if file == "" {
		return delivery.Config{}, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return delivery.Config{}, fmt.Errorf("read the configuration: %w", err)
	}
	config, err := delivery.ReadConfig(text)
	if err != nil {
		return delivery.Config{}, fmt.Errorf("%s: %w", file, err)
	}
	return config, nil
}

// Scheduler reads the configuration of kube-scheduler from a file; "" stands for none, and
// gives nil. The error says where in the file something is wrong.
func (s Source) Scheduler(file string) (scheduler *placement.Scheduler, err error) {
	if file == "" {
		return nil, nil
	}
	err = s.openFile(file, s.withManifestReader(func(reader *manifest.Reader) error {
		scheduler, err = schedulerconfig.Read(reader)
		return err
	}))
	if err != nil {
		return nil, fmt.Errorf("read the scheduler's configuration: %w", err)
	}
	return scheduler, nil
}
