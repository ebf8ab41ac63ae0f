// Package schedulerconfig converts a KubeSchedulerConfiguration to the profiles that package
// placement uses to filter and rank nodes. It applies kube-scheduler's defaults, and rejects what
// kube-scheduler would reject.
package schedulerconfig

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	configv1 "k8s.io/kube-scheduler/config/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

const kind = "KubeSchedulerConfiguration"

var errNotSingleDocument = errors.New("the file must contain exactly one " + kind + " and no other object")

// Read parses a YAML or JSON file that holds one KubeSchedulerConfiguration. Errors include the
// file, and the line and path of the invalid value.
func Read(from *manifest.Reader) (*placement.Scheduler, error) {
	var scheduler *placement.Scheduler
	documentNumber := 0
	for {
		// The reader returns the file in chunks, each of which may hold several objects.
		text, err := from.NextText()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		documents, err := text.Documents()
		if err != nil {
			return nil, err
		}

		for i := range documents {
			d := &documents[i]
			documentNumber++
			// An earlier chunk has held the configuration, or this chunk holds several objects.
			if scheduler != nil || len(documents) > 1 {
				return nil, &manifest.Error{File: d.File, Index: documentNumber, Line: d.Line, Err: errNotSingleDocument}
			}

			scheduler, err = convertDocument(d)
			if err != nil {
				return nil, &manifest.Error{File: d.File, Index: documentNumber, Line: text.LineOf(errorPath(err)), Err: err}
			}
		}
	}

	if scheduler == nil {
		return nil, errNotSingleDocument
	}
	return scheduler, nil
}

// pathError is an error with the path of the field that caused it.
type pathError struct {
	path string
	error
}

func (e *pathError) Unwrap() error { return e.error }

// errorPath returns the path of the field that an error refers to, or "" if it has none.
func errorPath(err error) string {
	if decodeErr, ok := errors.AsType[*pathError](err); ok {
		return decodeErr.path
	}
	if fieldErr, ok := errors.AsType[*field.Error](err); ok {
		return fieldErr.Field
	}
	return ""
}

func convertDocument(d *manifest.Document) (*placement.Scheduler, error) {
	if want := configv1.SchemeGroupVersion.String(); d.APIVersion != want || d.Object.Kind != kind {
		return nil, fmt.Errorf("%s %s is not supported; use %s %s", d.APIVersion, d.Object.Kind, want, kind)
	}
	if len(d.DuplicateFields) > 0 {
		return nil, fmt.Errorf("duplicate field %q", d.DuplicateFields[0])
	}

	var config configv1.KubeSchedulerConfiguration
	if err := decodeStrict(d.JSON, &config, nil); err != nil {
		return nil, err
	}

	// Source: SetDefaults_KubeSchedulerConfiguration of k8s.io/kubernetes/pkg/scheduler/apis/config/v1, v1.37.2.
	if len(config.Profiles) == 0 {
		config.Profiles = []configv1.KubeSchedulerProfile{{}}
	}
	if first := &config.Profiles[0]; len(config.Profiles) == 1 && first.SchedulerName == nil {
		first.SchedulerName = new(corev1.DefaultSchedulerName)
	}

	if err := validatePercentage(config.PercentageOfNodesToScore, field.NewPath("percentageOfNodesToScore")); err != nil {
		return nil, err
	}
	return convertProfiles(&config)
}

func convertProfiles(config *configv1.KubeSchedulerConfiguration) (*placement.Scheduler, error) {
	found := &placement.Scheduler{Profiles: map[string]*placement.SchedulerProfile{}}
	extenders, err := convertExtenders(config.Extenders)
	if err != nil {
		return nil, err
	}

	for i := range config.Profiles {
		raw, path := &config.Profiles[i], field.NewPath("profiles").Index(i)
		if raw.SchedulerName == nil || *raw.SchedulerName == "" {
			return nil, field.Required(path.Child("schedulerName"), "each profile needs a name when there are several")
		}
		if found.Profiles[*raw.SchedulerName] != nil {
			return nil, field.Duplicate(path.Child("schedulerName"), *raw.SchedulerName)
		}

		if raw.PercentageOfNodesToScore == nil { // a profile inherits the global value
			raw.PercentageOfNodesToScore = config.PercentageOfNodesToScore
		}
		p, err := convertProfile(raw, path)
		if err != nil {
			return nil, err
		}
		p.Extenders = extenders
		found.Profiles[*raw.SchedulerName] = p
	}
	return found, nil
}

func convertProfile(raw *configv1.KubeSchedulerProfile, path *field.Path) (*placement.SchedulerProfile, error) {
	p := placement.DefaultProfile()
	if err := validatePercentage(raw.PercentageOfNodesToScore, path.Child("percentageOfNodesToScore")); err != nil {
		return nil, err
	}
	if raw.PercentageOfNodesToScore != nil {
		p.PercentageOfNodesToScore = int64(*raw.PercentageOfNodesToScore)
	}

	if err := choosePlugins(p, raw.Plugins, path.Child("plugins")); err != nil {
		return nil, err
	}
	return p, applyPluginConfigs(p, raw.PluginConfig, path.Child("pluginConfig"))
}

func validatePercentage(percent *int32, path *field.Path) error {
	if percent != nil && (*percent < 0 || *percent > 100) {
		return field.Invalid(path, *percent, "must be between 0 and 100")
	}
	return nil
}

// convertExtenders returns the maximum score of each extender that filters or scores. Extenders are
// external services, and previews never call them.
// The keys are display names. An extender that only filters has the score 0.
func convertExtenders(all []configv1.Extender) (map[string]int64, error) {
	found := map[string]int64{}
	for i := range all {
		e := &all[i]
		scores := e.PrioritizeVerb != ""
		filters := e.FilterVerb != ""
		if scores && e.Weight <= 0 {
			return nil, field.Invalid(field.NewPath("extenders").Index(i).Child("weight"), e.Weight, "must be at least 1 when prioritizeVerb is set")
		}

		if scores || filters {
			points := int64(0)
			if scores {
				points = e.Weight * placement.MaxNodeScore
			}
			found["extender "+e.URLPrefix] += points
		}
	}
	return found, nil
}

// decodeStrict decodes JSON and treats unknown fields as errors, because ignoring one would
// silently change the scores. path is where text lies in the configuration, or nil if it is the whole.
func decodeStrict(text []byte, into any, path *field.Path) error {
	findings, err := state.Decode(text, into)

	var result *pathError
	switch {
	case err != nil:
		result = locateDecodeError(text, into, err)
	case len(findings) > 0:
		result = &pathError{path: findings[0].Path, error: errors.New(findings[0].String())}
	default:
		return nil
	}

	if path != nil {
		result.path = path.String() + "." + result.path
		result.error = fmt.Errorf("%s: %w", path, result.error)
	}
	return result
}

// locateDecodeError adds the path of the invalid value to err, if it can be determined. It decodes the text
// again, with a decoder that reports paths.
func locateDecodeError(text []byte, into any, err error) *pathError {
	semanticErr, ok := errors.AsType[*json.SemanticError](json.Unmarshal(text, into))
	if !ok {
		return &pathError{error: err}
	}

	var path *field.Path
	for token := range semanticErr.JSONPointer.Tokens() {
		if index, err := strconv.Atoi(token); err == nil {
			path = path.Index(index)
		} else {
			path = path.Child(token)
		}
	}
	return &pathError{path: path.String(), error: fmt.Errorf("%s: %w", path.String(), err)}
}
