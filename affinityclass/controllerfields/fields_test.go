package controllerfields

import "testing"

func TestRead(t *testing.T) {
	type answers struct {
		replicas, partition int
		managedElsewhere    bool
	}

	for text, want := range map[string]answers{
		`{}`:                      {replicas: 1},
		`{"spec":{"replicas":0}}`: {},
		`{"spec":{"managedBy":"kubernetes.io/job-controller"}}`:                       {replicas: 1},
		`{"spec":{"managedBy":"kueue.x-k8s.io/multikueue"}}`:                          {replicas: 1, managedElsewhere: true},
		`{"spec":{"jobTemplate":{"spec":{"managedBy":"kueue.x-k8s.io/multikueue"}}}}`: {replicas: 1, managedElsewhere: true},

		`{"spec":{"ordinals":{"start":5},"updateStrategy":{"rollingUpdate":{"partition":2}}},"status":{"currentRevision":"a","updateRevision":"b"}}`: {replicas: 1, partition: 7},
		`{"spec":{"ordinals":{"start":5},"updateStrategy":{"rollingUpdate":{"partition":2}}},"status":{"currentRevision":"b","updateRevision":"b"}}`: {replicas: 1},
	} {
		f, err := Read([]byte(text))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}

		if got := (answers{f.Replicas(), f.Partition(), f.IsManagedElsewhere()}); got != want {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}
