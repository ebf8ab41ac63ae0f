package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authentication "k8s.io/client-go/kubernetes/typed/authentication/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/page"
)

// connectAs finds the cluster as a verb does that a user of the page asks.
func (o *uiOptions) connectAs(user page.User) (*cluster, error) {
	cmd, flags := &cobra.Command{}, newFlags()
	flags.bindConnection(cmd, "")
	cmd.Flags().StringArray("snapshot", nil, "")
	if err := cmd.ParseFlags(o.given(cmd.Flags(), user)); err != nil {
		return nil, err
	}
	return flags.connect()
}

// Share asks the API server whose a token is. Who has one namespace can make any number of accounts
// and of tokens, and a tenant of namespaces too: all of these have one share.
func (o *uiOptions) Share(ctx context.Context, token string) (string, error) {
	found, err := o.connectAs(page.User{Token: token})
	if err != nil {
		return "", err
	}
	asker, err := authentication.NewForConfig(found.config)
	if err != nil {
		return "", err
	}
	self, err := asker.SelfSubjectReviews().Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	switch {
	case apierrors.IsUnauthorized(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("ask the API server who you are: %w", err)
	}
	if namespace, _, is := affinityclass.ServiceAccount(self.Status.UserInfo.Username); is {
		return "accounts of " + tenantv1.Top(namespace), nil
	}
	return "user " + self.Status.UserInfo.Username, nil
}
