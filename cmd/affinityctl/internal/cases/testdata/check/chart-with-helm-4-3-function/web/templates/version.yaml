{{- if semverCompare "<4.3.0" .Capabilities.HelmVersion.Version }}
{{- fail "this chart needs Helm 4.3" }}
{{- end }}
