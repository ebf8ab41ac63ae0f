package app

import (
	"context"
	"errors"
	"testing"

	"github.com/cozystack/affinityclass/webhook/review"
)

func TestNodeAgentChecker_NeedsOneClusterWidePermission(t *testing.T) {
	unavailable := errors.New("etcd is unavailable")
	overloaded := func(context.Context, string) (func(), error) { return nil, unavailable }
	for name, tt := range map[string]struct {
		authorizer *fakeAuthorizer
		acquire    func(context.Context, string) (func(), error)
		want       bool
		wantErr    error
	}{
		"DaemonSets":      {&fakeAuthorizer{allows: map[string][]string{"operator": {"daemonsets"}}}, acquireAtOnce, true, nil},
		"nodes":           {&fakeAuthorizer{allows: map[string][]string{"operator": {"nodes"}}}, acquireAtOnce, true, nil},
		"only Pods":       {&fakeAuthorizer{allows: map[string][]string{"operator": {"pods"}}}, acquireAtOnce, false, nil},
		"a failed review": {&fakeAuthorizer{err: unavailable}, acquireAtOnce, false, unavailable},
		"overload":        {&fakeAuthorizer{}, overloaded, false, unavailable},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := nodeAgentChecker{tt.authorizer, tt.acquire}.mayWrite(t.Context(), "shop", review.Creator{Username: "operator"})
			if got != tt.want || !errors.Is(err, tt.wantErr) {
				t.Errorf("got %t and %v, want %t and %v", got, err, tt.want, tt.wantErr)
			}
			for _, request := range tt.authorizer.requests {
				if request.ResourceAttributes.Namespace != "" {
					t.Errorf("a RoleBinding would count for %+v", request.ResourceAttributes)
				}
			}
		})
	}
}
