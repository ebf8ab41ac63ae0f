package podinfo

// This file keeps deprecated methods working for existing callers.

// Ref returns the object that the request was made from.
//
// Deprecated: Use the Object field.
func (r *PodInfo) Ref() Ref { return r.Object }

// FromMachine implements the deprecated placement.FromMachine.
func FromMachine(object []byte) (*PodInfo, error) {
	machine, err := ReadMachine(object)
	if err != nil {
		return nil, err
	}
	return machine.toPodInfo()
}
