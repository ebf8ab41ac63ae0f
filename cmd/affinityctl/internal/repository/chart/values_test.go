package chart

import (
	"strings"
	"testing"

	"github.com/fluxcd/pkg/apis/meta"
	"github.com/google/go-cmp/cmp"
)

func TestComposeValues_Precedence(t *testing.T) {
	platform := map[string]any{"platform": "platform", "configMap": "platform"}
	sources := []valuesSource{
		{meta.ValuesReference{Kind: "ConfigMap", Name: "web"}, "{configMap: configMap, secret: configMap}"},
		{meta.ValuesReference{Kind: "Secret", Name: "web"}, "{secret: secret, inline: secret}"},
		{meta.ValuesReference{Kind: "Secret", Name: "web", ValuesKey: "host", TargetPath: "db.host"}, "*not&yaml"},
	}
	inline := map[string]any{"inline": "inline", "db": map[string]any{"host": "inline"}}

	got, err := composeValues(platform, sources, inline, "shop")
	want := map[string]any{
		"platform": "platform", "configMap": "configMap", "secret": "secret", "inline": "inline",
		"db": map[string]any{"host": "*not&yaml"},
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("error %v; wanted (-), got (+):\n%s", err, diff)
	}
	if diff := cmp.Diff(map[string]any{"host": "inline"}, inline["db"]); diff != "" {
		t.Errorf("the inline values were modified:\n%s", diff)
	}
}

func TestComposeValues_Errors(t *testing.T) {
	const redacted = "values from Secret shop/web: the content is not valid Helm values"
	manyAliases := "a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", 20) + "]\n"
	for name, tt := range map[string]struct{ kind, targetPath, text, want string }{
		"invalid YAML in a Secret":     {"Secret", "", "a: *password", redacted},
		"invalid value in a Secret":    {"Secret", "a", "x,password", redacted},
		"aliases in a Secret":          {"Secret", "", manyAliases, redacted},
		"invalid value in a ConfigMap": {"ConfigMap", "a", "x,y", `values from ConfigMap shop/web: key "y" has no value`},
		"aliases in a ConfigMap": {
			"ConfigMap", "", manyAliases,
			"values from ConfigMap shop/web: YAML aliases (*) expand to more than 1048576 bytes; use fewer aliases",
		},
	} {
		t.Run(name, func(t *testing.T) {
			source := valuesSource{meta.ValuesReference{Kind: tt.kind, Name: "web", TargetPath: tt.targetPath}, tt.text}
			if _, err := composeValues(nil, []valuesSource{source}, nil, "shop"); err == nil || err.Error() != tt.want {
				t.Errorf("got error %v; want %s", err, tt.want)
			}
		})
	}
}
