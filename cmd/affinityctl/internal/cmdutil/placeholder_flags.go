package cmdutil

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
)

// AddPlaceholderFlags adds the placeholder flags. Call CompletePlaceholderFlags after parsing.
func AddPlaceholderFlags(f *pflag.FlagSet, o *disruption.PlaceholderOptions) {
	f.Bool("whole-node", false, "request the node's whole capacity, minus its DaemonSets; overrides the setting of the node's AffinityClasses")
	f.StringArrayVar(&o.RequireSame, "require-same", nil, "label that must have the same value on the placeholder's node as on the drained node; may be repeated")
	f.BoolVar(&o.NoRequireSame, "no-require-same", false, "let the placeholder ignore node labels that the evicted Pods or their volumes require, such as the zone")
	f.StringArrayVar(&o.MaintenanceTaints, "maintenance-taint", nil, "key of a taint that your maintenance removes, and that a new node lacks; the placeholder does not tolerate it; may be repeated")
	f.StringVar(&o.Image, "image", "", "idle image for the placeholder, such as the pause image of your nodes; required with -o manifest and -o script")
	f.StringVar(&o.PriorityClass, "priority-class", "", "PriorityClass of the placeholder; a low priority lets the evicted Pods preempt it")
}

// CompletePlaceholderFlags applies the flags whose presence matters, and validates --image. needsImage is set if the
// output will be applied. The image is never taken from node status, because anyone who can run a
// Pod on a node can add images to it.
func CompletePlaceholderFlags(f *pflag.FlagSet, o *disruption.PlaceholderOptions, needsImage bool) error {
	if needsImage && !f.Changed("image") {
		return errors.New("--image is required: specify an idle image for the placeholder, such as the pause image of your nodes")
	}
	explicitlyEmpty := o.Image == "" && f.Changed("image")
	if explicitlyEmpty || o.Image != strings.TrimSpace(o.Image) {
		return fmt.Errorf("--image %q is not a valid image name", o.Image)
	}

	// Without the flag, WholeNode stays nil, and the node's AffinityClasses decide.
	if !f.Changed("whole-node") {
		return nil
	}
	whole, err := f.GetBool("whole-node")
	o.WholeNode = &whole
	return err
}
