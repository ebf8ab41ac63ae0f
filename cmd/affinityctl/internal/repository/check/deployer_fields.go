package check

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/lineage"
)

// This file lists the fields of the kinds that deploy other objects. A field that is not listed could
// change what is deployed, so it makes its object Unknown.
//
// The two tables come first: deployerFields, and sourceFields for Flux's sources. indexFields turns their rows into a
// map from the path of a field to its fieldUse. ValidateFields and ValidateSource compare an object with that map.

// The kinds that deploy other objects, apart from HelmRelease.
var (
	ArgoApplication    = schema.GroupKind{Group: "argoproj.io", Kind: "Application"}
	ArgoApplicationSet = schema.GroupKind{Group: "argoproj.io", Kind: "ApplicationSet"}
	FluxKustomization  = schema.GroupKind{Group: "kustomize.toolkit.fluxcd.io", Kind: "Kustomization"}
)

// fieldUse says what a check does with a field.
type fieldUse int

const (
	unlisted    fieldUse = iota // it is not in the table
	applied                     // rendering takes it into account
	irrelevant                  // it cannot add a Pod or change the placement of one
	unsupported                 // it can add or move a Pod, but rendering ignores it
	container                   // the table lists the fields below it
)

// fieldRow lists the fields of the objects at the paths in at, grouped by their fieldUse. Each string is a list
// that is separated by spaces. A path leaves out list indexes, and a listed field covers everything below it.
type fieldRow struct{ at, applied, irrelevant, unsupported string }

const (
	argoSources = "spec.source spec.sources spec.sourceHydrator.drySource"
	objectRoot  = "." // the path of the top-level fields

	patchTargetFields = "annotationSelector group kind labelSelector name namespace version"

	// The fields in the spec of every Flux source, and those that an OCIRepository adds, apart from ref.
	sharedSourceFields = "accessFrom certSecretRef interval provider proxySecretRef secretRef serviceAccountName suspend timeout verify"
	ociFields          = "ignore insecure layerSelector url"
)

// ociRefFields returns the row for the field ref of an OCIRepository, which is at the given path.
func ociRefFields(at string) fieldRow {
	return fieldRow{at: at, applied: "digest semver tag", unsupported: "semverFilter"}
}

// below appends a field to each of several paths. For example, below("a b", "x") is "a.x b.x".
func below(paths, field string) string {
	return strings.ReplaceAll(paths, " ", "."+field+" ") + "." + field
}

// deployerFields holds the use of each field of a deployer, by kind and path.
// Source: the API types of Argo CD 3.6, helm-controller 1.7 and kustomize-controller 1.10, and of
// Flux's beta versions.
var deployerFields = map[schema.GroupKind]map[string]fieldUse{
	ArgoApplication: indexFields([]fieldRow{
		{at: objectRoot, applied: "apiVersion kind metadata", irrelevant: "status", unsupported: "operation"},
		{at: "spec", applied: "project", irrelevant: "ignoreDifferences info revisionHistoryLimit"},
		{at: "spec.destination", applied: "name namespace server"},
		{at: "spec.syncPolicy", applied: "syncOptions", irrelevant: "automated retry"},
		{at: "spec.syncPolicy.managedNamespaceMetadata", applied: "annotations labels"},
		{at: "spec.sourceHydrator", irrelevant: "hydrateTo syncSource"},
		{at: argoSources, applied: "chart path plugin ref repoURL targetRevision", irrelevant: "name", unsupported: "tagPrefix"},
		{at: below(argoSources, "directory"), applied: "exclude include jsonnet recurse", unsupported: "disableExtensionFilter"},
		{
			at:         below(argoSources, "helm"),
			applied:    "apiVersions ignoreMissingValueFiles kubeVersion namespace releaseName valueFiles values valuesObject",
			irrelevant: "passCredentials skipCrds skipSchemaValidation skipTests version",
		},
		{at: below(argoSources, "helm.parameters"), applied: "forceString name value"},
		{at: below(argoSources, "helm.fileParameters"), applied: "name path"},
		{
			at: below(argoSources, "kustomize"),
			applied: "commonAnnotations commonAnnotationsEnvsubst commonLabels components ignoreMissingComponents labelIncludeTemplates " +
				"labelWithoutSelector namePrefix nameSuffix namespace patches",
			irrelevant: "apiVersions forceCommonAnnotations forceCommonLabels images kubeVersion replicas version",
		},
	}),
	lineage.HelmRelease: indexFields([]fieldRow{
		{at: objectRoot, applied: "apiVersion kind metadata", irrelevant: "status"},
		{
			at: "spec", applied: "kubeConfig postRenderStrategy releaseName rollback targetNamespace test uninstall values",
			irrelevant: "dependsOn driftDetection healthCheckExprs interval maxHistory persistentClient serviceAccountName " +
				"storageNamespace suspend timeout waitStrategy",
		},
		{at: "spec.chart", applied: "kind", irrelevant: "metadata"},
		{at: "spec.chart.spec", applied: "chart ignoreMissingValuesFiles valuesFiles version", irrelevant: "reconcileStrategy", unsupported: "valuesFile"},
		{at: "spec.chart.spec", applied: ociFields, irrelevant: sharedSourceFields},
		ociRefFields("spec.chart.spec.ref"),
		{at: "spec.chart.spec.sourceRef spec.chartRef", applied: "kind name namespace", irrelevant: "apiVersion"},
		{at: "spec.commonMetadata", applied: "annotations labels"},
		{
			at: "spec.install spec.upgrade", applied: "disableHooks remediation",
			irrelevant: "crds disableOpenAPIValidation disableTakeOwnership disableWait disableWaitForJobs serverSideApply strategy timeout",
		},
		{at: "spec.install", applied: "disableSchemaValidation", irrelevant: "createNamespace replace skipCRDs"},
		{at: "spec.upgrade", irrelevant: "chartNameChangeStrategy cleanupOnFail disableSchemaValidation force", unsupported: "preserveValues"},
		{at: "spec.postRenderers.kustomize", applied: "images", unsupported: "patchesJson6902 patchesStrategicMerge"},
		{at: "spec.postRenderers.kustomize.patches", applied: "patch"},
		{at: "spec.postRenderers.kustomize.patches.target", applied: patchTargetFields},
		{at: "spec.valuesFrom", applied: "kind literal name optional targetPath valuesKey"},
	}),
	FluxKustomization: indexFields([]fieldRow{
		{at: objectRoot, applied: "apiVersion kind metadata", irrelevant: "status"},
		{
			at: "spec",
			applied: "components ignoreMissingComponents images kubeConfig namePrefix nameSuffix patchesJson6902 patchesStrategicMerge " +
				"path targetNamespace",
			irrelevant: "buildMetadata decryption deletionPolicy dependsOn force healthCheckExprs healthChecks ignore interval prune " +
				"retryInterval serviceAccountName suspend timeout validation wait",
		},
		{at: "spec.commonMetadata", applied: "annotations labels"},
		{at: "spec.patches", applied: "patch"},
		{at: "spec.patches.target", applied: patchTargetFields},
		{at: "spec.postBuild", applied: "substitute substituteStrategy"},
		{at: "spec.postBuild.substituteFrom", applied: "kind name optional"},
		{at: "spec.sourceRef", applied: "kind name namespace", irrelevant: "apiVersion"},
	}),
}

// sourceFields is the same table for Flux's sources. An unknown or unsupported field of a source makes only the
// objects that use that source Unknown.
var sourceFields = map[string]map[string]fieldUse{
	"GitRepository": indexSourceFields(
		fieldRow{at: "spec", applied: "ignore sparseCheckout url", irrelevant: "gitImplementation", unsupported: "include recurseSubmodules"},
		fieldRow{at: "spec.ref", applied: "branch commit name semver tag"},
	),
	"OCIRepository": indexSourceFields(
		fieldRow{at: "spec", applied: ociFields},
		ociRefFields("spec.ref"),
	),
	"Bucket":         indexSourceFields(fieldRow{at: "spec", applied: "ignore", irrelevant: "bucketName endpoint insecure region sts", unsupported: "prefix"}),
	"HelmRepository": indexSourceFields(fieldRow{at: "spec", applied: "insecure type url", irrelevant: "passCredentials"}),
	"HelmChart": indexSourceFields(
		fieldRow{at: "spec", applied: "chart ignoreMissingValuesFiles sourceRef valuesFiles version", irrelevant: "reconcileStrategy", unsupported: "valuesFile"},
	),
	"ExternalArtifact": indexSourceFields(fieldRow{at: "spec", irrelevant: "sourceRef"}),
	"ArtifactGenerator": indexSourceFields(
		fieldRow{at: "spec", irrelevant: "commonMetadata", unsupported: "pathPattern"},
		fieldRow{at: "spec.sources", applied: "alias kind name namespace"},
		fieldRow{at: "spec.artifacts", applied: "name", irrelevant: "originRevision revision"},
		fieldRow{at: "spec.artifacts.copy", applied: "exclude from strategy to"},
	),
}

// indexSourceFields is like indexFields, and adds the fields that all sources share.
func indexSourceFields(rows ...fieldRow) map[string]fieldUse {
	return indexFields(append(rows,
		fieldRow{at: objectRoot, applied: "apiVersion kind metadata", irrelevant: "sops status"},
		fieldRow{at: "spec", irrelevant: sharedSourceFields},
	))
}

// ValidateSource is like ValidateFields for one of Flux's sources.
func ValidateSource(d *manifest.Document) error {
	content, err := d.Content()
	if err != nil {
		return err
	}
	return omitFields(d.Object.Kind+" "+d.Object.Name+": ", findUnsupported(sourceFields[d.Object.Kind], "", content))
}

// indexFields returns the use of each field by its path. For example, the row {at: "spec.chart", irrelevant:
// "metadata"} marks spec and spec.chart as containers, and spec.chart.metadata as irrelevant.
func indexFields(rows []fieldRow) map[string]fieldUse {
	uses := map[string]fieldUse{}
	for _, row := range rows {
		for _, at := range strings.Fields(row.at) {
			for path := at; path != ""; path = parentPath(path) {
				uses[path] = container
			}

			for use, names := range map[fieldUse]string{applied: row.applied, irrelevant: row.irrelevant, unsupported: row.unsupported} {
				for _, name := range strings.Fields(names) {
					field := strings.TrimLeft(at+"."+name, ".") // a field at objectRoot has no prefix
					uses[field] = use
				}
			}
		}
	}
	return uses
}

// parentPath returns "a.b" for "a.b.c", and "" for "a".
func parentPath(path string) string { return path[:max(0, strings.LastIndex(path, "."))] }

// ValidateFields returns an Omission that names the unknown and unsupported fields of an Application, a
// HelmRelease or a Flux Kustomization, or nil if it has none.
func ValidateFields(kind schema.GroupKind, content map[string]any) error {
	return omitFields("", findUnsupported(deployerFields[kind], "", content))
}

func omitFields(prefix string, problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	return &Omission{
		Cause: UnsupportedField, Detail: prefix + strings.Join(problems, ", "),
		Fix: "correct or remove the field; if it is needed, pass the rendered objects with -f, and leave this file out with --exclude",
	}
}

func checkDocumentFields(document *manifest.Document) error {
	if deployerFields[document.Object.GroupKind] == nil {
		return nil
	}
	content, err := document.Content()
	if err != nil {
		return err
	}
	return ValidateFields(document.Object.GroupKind, content)
}

// findUnsupported describes each unknown or unsupported field in the decoded JSON value at a path.
// The path of a whole object is "".
func findUnsupported(uses map[string]fieldUse, path string, value any) (problems []string) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			problems = appendNew(problems, findUnsupported(uses, path, element)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			field := strings.TrimPrefix(path+"."+name, ".")
			use := uses[field]
			switch {
			case use == unlisted || strings.Contains(name, "."): // a key such as "chart.spec" only looks like a listed path
				problems = append(problems, "unknown field "+field)
			case use == container:
				problems = append(problems, findUnsupported(uses, field, value[name])...)
			case use == unsupported && !IsEmpty(value[name]):
				problems = append(problems, field+" is not supported")
			}
		}
	}
	return problems
}

// WithCanonicalNames returns the value at a path of an object, with the listed spelling for each field name that
// differs from it only in case. Free-form content, such as the values of a chart, stays as it is.
func WithCanonicalNames(kind schema.GroupKind, path string, value any) any {
	uses := deployerFields[kind]
	if uses[path] != container {
		return value
	}

	switch value := value.(type) {
	case []any:
		elements := make([]any, len(value))
		for i, element := range value {
			elements[i] = WithCanonicalNames(kind, path, element)
		}
		return elements
	case map[string]any:
		fields := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(value)) {
			listed := listedName(uses, path, name)
			fields[listed] = WithCanonicalNames(kind, path+"."+listed, value[name])
		}
		return fields
	}
	return value
}

// listedName returns the table's spelling of a field below a path, or else the name itself.
func listedName(uses map[string]fieldUse, path, name string) string {
	for field := range uses {
		listed, isBelow := strings.CutPrefix(field, path+".")
		if isBelow && strings.EqualFold(listed, name) {
			return listed
		}
	}
	return name
}

// IsEmpty reports whether a decoded JSON value is null, false, or an empty string, list or object.
func IsEmpty(value any) bool {
	switch value := value.(type) {
	case []any:
		return len(value) == 0
	case map[string]any:
		return len(value) == 0
	}
	return value == nil || value == false || value == ""
}
