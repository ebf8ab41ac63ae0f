package affinityclass

import corev1 "k8s.io/api/core/v1"

// Exclusions returns classes that, injected together, leave a Pod exactly the nodes outside c, or nil.
//
// Deprecated: Use Exclude, whose result stays small for many classes.
func (c *Class) Exclusions() []*Class {
	exclusion, err := Exclude(c)
	if err != nil {
		return nil
	}
	return []*Class{exclusion}
}

// Complement returns a class that contains the given node and none of the nodes of c, or nil if the node is in c.
//
// Deprecated: Use ExcludeForNode.
func (c *Class) Complement(node *corev1.Node) *Class { return ExcludeForNode(node, c) }
