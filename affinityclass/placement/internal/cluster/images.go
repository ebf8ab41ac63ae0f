package cluster

import v1 "k8s.io/api/core/v1"

// image is one that some node has, by one of its names: its bytes there by node slot.
type image struct {
	name  string
	sizes map[int32]int64
}

// setImages records what is on a node.
func (s *Snapshot) setImages(n *NodeInfo, list []v1.ContainerImage) {
	for _, old := range n.images {
		if delete(old.sizes, n.Slot); len(old.sizes) == 0 {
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

// ImageBytes adds, by node slot, the bytes of an image to what nodes have: nil while
// none has any. An image that few nodes have counts for less, so that not all Pods of it
// go there.
// Source: scaledImageScore of kube-scheduler's plugin imagelocality.
func (o *Overlay) ImageBytes(name string, sums []int64) []int64 {
	found := o.images[name]
	if found == nil {
		return sums
	}
	if sums == nil {
		sums = make([]int64, len(o.Slots))
	}
	for slot, size := range found.sizes {
		sums[slot] += int64(float64(size) * (float64(len(found.sizes)) / float64(len(o.Order))))
	}
	return sums
}
