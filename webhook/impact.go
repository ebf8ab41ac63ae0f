package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Foreteller says, in lines for people, whose verdict would change if an object in JSON were
// stored, or gone. It must not block longer than ctx.
type Foreteller interface {
	Foretell(ctx context.Context, kind schema.GroupKind, object []byte, gone bool) ([]string, error)
}

// impactDeadline is shorter than the timeout of its webhook. It is longer than that of a review:
// Pods are listed, and nobody waits but who has asked.
const impactDeadline = 9 * time.Second

// longestImpact is how many bytes of a line are told: the API server cuts all warnings of a
// request to 256 where they have more than 4,096 together.
const longestImpact = 400

var errNoDryRun = errors.New("only dry runs are answered here")

// PreviewImpact lets every dry run pass, and warns of what the change would do. That is about all
// namespaces, so it is for those alone who may see the whole cluster.
func PreviewImpact(config Config, by Foreteller) http.Handler {
	config.Limits.Deadline = impactDeadline
	return newHandler(&config, alwaysFailOpen, func(ctx context.Context, in *intake) (response, *failure) {
		var asked struct {
			Request struct {
				UID       types.UID               `json:"uid"`
				Kind      metav1.GroupVersionKind `json:"kind"`
				Operation string                  `json:"operation"`
				UserInfo  User                    `json:"userInfo"`
				Object    jsontext.Value          `json:"object"`
				OldObject jsontext.Value          `json:"oldObject"`
				DryRun    bool                    `json:"dryRun"`
			} `json:"request"`
		}
		req := &asked.Request
		if err := bounded.Unmarshal(in.text.Bytes(), &asked, objectDepth); err != nil || req.UID == "" || !req.DryRun {
			return response{}, invalidRequest(req.UID, cmp.Or(err, errNoDryRun))
		}
		if req.Operation == opDelete {
			req.Object = req.OldObject
		}
		lines, err := []string(nil), errors.New("you may not list the nodes and Pods of the whole cluster")
		if config.Access != nil && config.Access.MayListCluster(ctx, req.UserInfo) {
			lines, err = by.Foretell(ctx, schema.GroupKind{Group: req.Kind.Group, Kind: req.Kind.Kind}, req.Object, req.Operation == opDelete)
		}
		return response{UID: req.UID, Allowed: true, Warnings: impactWarnings(lines, err)}, nil
	})
}

func impactWarnings(lines []string, err error) []string {
	if err != nil {
		lines = []string{"not to be had here, ask affinityctl impact: " + err.Error()}
	}
	if told := mostWarnings - 1; len(lines) > mostWarnings {
		lines = append(lines[:told], fmt.Sprintf("%d more; affinityctl impact lists all", len(lines)-told))
	}
	for i, line := range lines {
		lines[i] = bounded.Shorten("impact: "+line, longestImpact)
	}
	return lines
}
