package score

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// imageLocality prefers nodes that have the Pod's images already, by their size.
// Source: kube-scheduler's plugin imagelocality.
type imageLocality struct {
	bytes []int64 // by node slot
	most  int64
}

const (
	leastBytes  = 23 << 20
	bytesAPiece = 1000 << 20 // of one image, that count
)

func (s *imageLocality) PreScore(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	s.most = bytesAPiece * int64(len(c.Pod.Images))
	for _, name := range c.Pod.Images {
		s.bytes = c.ImageBytes(name, s.bytes)
	}
	return s.bytes != nil
}

func (s *imageLocality) Score(n *cluster.NodeInfo) int64 {
	bytes := min(max(s.bytes[n.Slot], leastBytes), s.most)
	return MaxNodeScore * (bytes - leastBytes) / (s.most - leastBytes)
}
