package cluster

import v1 "k8s.io/api/core/v1"

// This file tracks which container images are present on which nodes.

// image records, for one image name, its size on each node that has it. Sizes are keyed by node
// slot.
type image struct {
	name  string
	sizes map[int32]int64
}

// setImages replaces the list of images on a node.
func (s *Snapshot) setImages(n *NodeInfo, list []v1.ContainerImage) {
	for _, old := range n.images {
		delete(old.sizes, n.Slot)
		if len(old.sizes) == 0 {
			delete(s.images, old.name)
		}
	}
	n.images = nil

	for i := range list {
		for _, name := range list[i].Names {
			found := s.images[name]
			if found == nil {
				found = &image{name, map[int32]int64{}}
				s.images[name] = found
			}
			found.sizes[n.Slot] = list[i].SizeBytes
			n.images = append(n.images, found)
		}
	}
}

// ImageBytes adds the image's size to sums, which is indexed by node slot and allocated when first
// needed. The size is scaled by the fraction of nodes that have the image, so that its Pods do not
// all go to the same few nodes.
// Source: scaledImageScore of kube-scheduler's plugin imagelocality, v1.37.2.
func (o *Overlay) ImageBytes(name string, sums []int64) []int64 {
	found := o.images[name]
	if found == nil {
		return sums
	}
	if sums == nil {
		sums = make([]int64, len(o.Slots))
	}

	fractionOfNodes := float64(len(found.sizes)) / float64(len(o.Order))
	for slot, size := range found.sizes {
		sums[slot] += int64(float64(size) * fractionOfNodes)
	}
	return sums
}
