package score

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// imageLocality prefers nodes that already have the Pod's images, weighted by size.
// Source: sumImageScores and calculatePriority of kube-scheduler's plugin imagelocality, v1.37.2.
type imageLocality struct {
	bytes    []int64 // by node slot
	maxBytes int64
}

const (
	minImageBytes    = 23 << 20
	maxBytesPerImage = 1000 << 20 // size above which an image adds nothing more
)

func (s *imageLocality) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.maxBytes = maxBytesPerImage * int64(len(c.Pod.Images))
	// ImageBytes adds each image to the running totals, which stay nil if no node has any of the images.
	for _, name := range c.Pod.Images {
		s.bytes = c.ImageBytes(name, s.bytes)
	}
	return s.bytes != nil
}

func (s *imageLocality) Score(n *cluster.NodeInfo) int64 {
	bytes := min(max(s.bytes[n.Slot], minImageBytes), s.maxBytes)
	return MaxNodeScore * (bytes - minImageBytes) / (s.maxBytes - minImageBytes)
}
