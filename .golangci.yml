version: "2"

run:
  timeout: 20m

linters:
  default: none
  enable:
    - depguard
    - dupl
    - errcheck
    - errorlint
    - forbidigo
    - funlen
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unused
  settings:
    # A rule a room: what its package may import, and nothing else. Entries are
    # prefixes unless they end in $. Files of tests import what they test with.
    # The comments "room" and "pure" are read by test/tools/lint.sh, which plants
    # what is forbidden and expects to be told.
    depguard:
      rules:
        # The API types.
        api:
          list-mode: strict
          files:
            - "**/affinityclass/v1alpha1/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, iter$, maps$, math$, slices$, sort$, strconv$, strings$, unicode$,
            unicode/utf8$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/resource$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$
          ]
        # The Tenant API type.
        tenant-api:
          list-mode: strict
          files:
            - "**/affinityclass/tenant/v1alpha1/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, iter$, maps$, math$, slices$, sort$, strconv$, strings$, unicode$,
            unicode/utf8$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/util/validation$
          ]
        # The definitions, and the rules of one object, run as the API server runs them.
        crd:
          list-mode: strict
          files:
            - "**/config/crd/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, context$, embed$, fmt$, sync$,
            k8s.io/apiextensions-apiserver/pkg/apis/apiextensions$,
            k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1$,
            k8s.io/apiextensions-apiserver/pkg/apiserver/schema, k8s.io/apiextensions-apiserver/pkg/apiserver/validation$,
            k8s.io/apimachinery/pkg/api/validation$, k8s.io/apimachinery/pkg/apis/meta/v1$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/util/validation$,
            k8s.io/apimachinery/pkg/util/validation/field$,
            k8s.io/apiserver/pkg/apis/cel$, k8s.io/apiserver/pkg/cel/common$,
            sigs.k8s.io/json$, sigs.k8s.io/yaml$
          ]
        # Sets of nodes as label formulas.
        nodeset:
          list-mode: strict
          files:
            - "**/affinityclass/nodeset/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, container/heap$, errors$, fmt$, iter$, maps$, math$, math/bits$, slices$, sort$,
            strconv$, strings$, unicode$, unicode/utf8$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/labels$, k8s.io/apimachinery/pkg/selection$,
            k8s.io/apimachinery/pkg/util/sets$, k8s.io/apimachinery/pkg/util/validation$,
            k8s.io/apimachinery/pkg/util/validation/field$
          ]
        # A class compiled once, that can check a Pod.
        affinityclass:
          list-mode: strict
          files:
            - "**/affinityclass/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, iter$, maps$, math$, slices$, sort$, strconv$, strings$, sync$, time$,
            unicode$, unicode/utf8$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/labels$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/validation$, k8s.io/apimachinery/pkg/util/validation/field$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$,
            github.com/cozystack/affinityclass/affinityclass/nodeset$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$
          ]
        # A snapshot of classes, tenants and modes.
        policy:
          list-mode: strict
          files:
            - "**/affinityclass/policy/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, iter$, maps$, math$, reflect$, slices$, sort$, strconv$, strings$, sync/atomic$, time$,
            unicode$, unicode/utf8$,
            github.com/hashicorp/go-immutable-radix/v2$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/labels$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/validation$, k8s.io/apimachinery/pkg/util/validation/field$,
            github.com/cozystack/affinityclass/affinityclass$,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$,
            github.com/cozystack/affinityclass/lineage$
          ]
        # From a kind to its Pod template; a template is found in text, so that unknown fields cost nothing.
        workload:
          list-mode: strict
          files:
            - "**/affinityclass/workload/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, io$, iter$, maps$, math$, slices$, sort$, strconv$, strings$, unicode$,
            unicode/utf8$,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            k8s.io/api/apps/v1$, k8s.io/api/batch/v1$, k8s.io/api/core/v1$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$,
            k8s.io/apimachinery/pkg/runtime$, k8s.io/apimachinery/pkg/runtime/schema$
          ]
        # Hands a class to a chart.
        delivery:
          list-mode: strict
          files:
            - "**/affinityclass/delivery/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, errors$, fmt$, maps$, slices$, strings$, sync$,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            k8s.io/api/core/v1$, sigs.k8s.io/yaml$,
            github.com/cozystack/affinityclass/affinityclass$,
            github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/workload$
          ]
        # What a stranger wrote, within bounds.
        bounded:
          list-mode: strict
          files:
            - "**/affinityclass/bounded/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, io$, slices$, strconv$, strings$, unicode/utf8$,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            go.yaml.in/yaml/v3$, sigs.k8s.io/yaml$
          ]
        # The binary affinity value.
        binaryaffinity:
          list-mode: strict
          files:
            - "**/affinityclass/binaryaffinity/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, encoding/json$, errors$, fmt$, iter$, maps$, math$, slices$, sort$, strconv$,
            strings$, unicode$, unicode/utf8$,
            github.com/agext/levenshtein$,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/labels$,
            k8s.io/apimachinery/pkg/util/validation$, k8s.io/apimachinery/pkg/util/validation/field$,
            github.com/cozystack/affinityclass/affinityclass/bounded$
          ]
        # Previews, simulations and their words.
        placement:
          list-mode: strict
          files:
            - "**/affinityclass/placement/*.go" # room, pure
            - "!$test"
          allow: [
            cmp$, fmt$, iter$, maps$, math$, slices$, strings$, k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/resource$,
            k8s.io/apimachinery/pkg/labels$, k8s.io/apimachinery/pkg/types$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/filter$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/score$
          ]
        # The Pods that look for a node. It refers to none of the rooms beside it.
        podinfo:
          list-mode: strict
          files:
            - "**/affinityclass/placement/internal/podinfo/*.go" # room, pure
            - "!$test"
          allow: [
            cmp$, encoding/json$, errors$, fmt$, hash/fnv$, maps$, math$, reflect$, slices$, strconv$, strings$, k8s.io/api/core/v1$,
            k8s.io/api/resource/v1$, k8s.io/apimachinery/pkg/api/resource$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/labels$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$, k8s.io/apimachinery/pkg/util/validation/field$,
            k8s.io/apimachinery/pkg/util/version$,
            k8s.io/component-helpers/nodedeclaredfeatures$, k8s.io/component-helpers/nodedeclaredfeatures/types$,
            k8s.io/component-helpers/resource$, k8s.io/component-helpers/scheduling/corev1$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$, k8s.io/dynamic-resource-allocation/resourceclaim$,
            sigs.k8s.io/json$, github.com/go-logr/logr$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/nodeset$,
            github.com/cozystack/affinityclass/affinityclass/workload$
          ]
        # Snapshot and overlay. Neither filters nor scores are known to them.
        cluster:
          list-mode: strict
          files:
            - "**/affinityclass/placement/internal/cluster/*.go" # room, pure
            - "!$test"
          allow: [
            cmp$, context$, errors$, iter$, maps$, math$, reflect$, slices$, strings$, sync$, github.com/go-logr/logr$,
            k8s.io/apimachinery/pkg/runtime$, k8s.io/api/core/v1$, k8s.io/api/resource/v1$, k8s.io/api/scheduling/v1$,
            k8s.io/api/storage/v1$, k8s.io/apimachinery/pkg/apis/meta/v1$,
            k8s.io/apimachinery/pkg/labels$, k8s.io/apimachinery/pkg/types$, k8s.io/apimachinery/pkg/util/sets$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$, k8s.io/component-helpers/storage/volume$,
            k8s.io/csi-translation-lib$, k8s.io/csi-translation-lib/plugins$, k8s.io/dynamic-resource-allocation/cel$,
            k8s.io/dynamic-resource-allocation/structured$, github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo$
          ]
        # Yes or no for a node.
        filter:
          list-mode: strict
          files:
            - "**/affinityclass/placement/internal/filter/*.go" # room, pure
            - "!$test"
          allow: [
            cmp$, fmt$, maps$, math$, slices$, strings$, k8s.io/api/core/v1$, k8s.io/api/resource/v1$, k8s.io/api/storage/v1$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/labels$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/sets$, k8s.io/component-helpers/scheduling/corev1$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$, k8s.io/component-helpers/storage/volume$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo$
          ]
        # How nodes rank.
        score:
          list-mode: strict
          files:
            - "**/affinityclass/placement/internal/score/*.go" # room, pure
            - "!$test"
          allow: [
            cmp$, hash/fnv$, maps$, math$, slices$, k8s.io/api/core/v1$, k8s.io/api/resource/v1$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$, k8s.io/component-helpers/storage/volume$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster$,
            github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo$
          ]
        # The configuration of kube-scheduler, as profiles of placement.
        schedulerconfig:
          list-mode: strict
          files:
            - "**/affinityclass/schedulerconfig/*.go" # room, pure
            - "!$test"
          allow: [
            encoding/json$, errors$, fmt$, io$, maps$, slices$, strconv$, github.com/go-json-experiment/json$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/validate/content$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/util/validation/field$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$, k8s.io/kube-scheduler/config/v1$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/state$,
            github.com/cozystack/affinityclass/lineage/manifest$
          ]
        # Sizes what a drain needs.
        surge:
          list-mode: strict
          files:
            - "**/affinityclass/placement/surge/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, errors$, fmt$, iter$, maps$, math$, slices$, sort$, strconv$, strings$, unicode$,
            unicode/utf8$,
            k8s.io/api/core/v1$, k8s.io/api/policy/v1$, k8s.io/apimachinery/pkg/api/resource$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/labels$,
            k8s.io/apimachinery/pkg/types$, k8s.io/apimachinery/pkg/util/intstr$,
            k8s.io/apimachinery/pkg/util/sets$, k8s.io/apimachinery/pkg/api/equality$,
            k8s.io/component-helpers/scheduling/corev1/nodeaffinity$,
            github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/workload$
          ]
        # Plans the drains of several nodes.
        maintenance:
          list-mode: strict
          files:
            - "**/affinityclass/placement/maintenance/*.go" # room, pure
            - "!$test"
          allow: [
            cmp$, maps$, slices$, sort$,
            k8s.io/api/core/v1$, k8s.io/api/policy/v1$, k8s.io/apimachinery/pkg/apis/meta/v1$,
            k8s.io/apimachinery/pkg/types$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/placement/surge$
          ]
        # Everything that a decision reads, and the table of kinds.
        state:
          list-mode: strict
          files:
            - "**/affinityclass/state/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, context$, encoding/json$, errors$, fmt$, maps$, reflect$, slices$, strconv$, strings$,
            sync$, sync/atomic$,
            github.com/agext/levenshtein$, github.com/go-json-experiment/json/jsontext$, github.com/spf13/pflag$, sigs.k8s.io/controller-runtime/pkg/client$, sigs.k8s.io/json$,
            k8s.io/api/core/v1$, k8s.io/api/policy/v1$, k8s.io/api/resource/v1$, k8s.io/api/scheduling/v1$,
            k8s.io/api/storage/v1$, k8s.io/component-helpers/storage/volume$,
            k8s.io/apimachinery/pkg/api/resource$, k8s.io/apimachinery/pkg/apis/meta/v1$,
            k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/runtime$, k8s.io/client-go/kubernetes/scheme$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/policy$,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$,
            github.com/cozystack/affinityclass/lineage$
          ]
        # The events of a State: a watch, lists, files; live reads.
        feed:
          list-mode: strict
          files:
            - "**/affinityclass/state/feed/*.go" # room
            - "!$test"
          allow: [
            $gostd,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            github.com/go-logr/logr$, sigs.k8s.io/controller-runtime/pkg/client$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/errors$, k8s.io/apimachinery/pkg/api/meta$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$,
            k8s.io/apimachinery/pkg/fields$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/resourceversion$, k8s.io/apimachinery/pkg/util/wait$, k8s.io/apimachinery/pkg/watch$,
            k8s.io/client-go/kubernetes/scheme$, k8s.io/client-go/rest$, k8s.io/client-go/tools/cache$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/delivery$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/policy$,
            github.com/cozystack/affinityclass/affinityclass/schedulerconfig$,
            github.com/cozystack/affinityclass/affinityclass/state$,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$,
            github.com/cozystack/affinityclass/lineage$,
            github.com/cozystack/affinityclass/lineage/cluster$,
            github.com/cozystack/affinityclass/lineage/manifest$
          ]
        # What only the elected replica does.
        reconcile:
          list-mode: strict
          files:
            - "**/affinityclass/reconcile/*.go" # room
            - "!$test"
          allow: [
            $gostd,
            github.com/cozystack/affinityclass/webhook/audit$,
            github.com/go-logr/logr$, golang.org/x/time/rate$, sigs.k8s.io/controller-runtime$,
            sigs.k8s.io/controller-runtime/pkg/builder$, sigs.k8s.io/controller-runtime/pkg/cache$,
            sigs.k8s.io/controller-runtime/pkg/client$, sigs.k8s.io/controller-runtime/pkg/controller$,
            sigs.k8s.io/controller-runtime/pkg/controller/controllerutil$,
            sigs.k8s.io/controller-runtime/pkg/event$, sigs.k8s.io/controller-runtime/pkg/handler$,
            sigs.k8s.io/controller-runtime/pkg/manager$, sigs.k8s.io/controller-runtime/pkg/predicate$,
            sigs.k8s.io/controller-runtime/pkg/reconcile$, sigs.k8s.io/controller-runtime/pkg/source$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/equality$, k8s.io/apimachinery/pkg/api/errors$,
            k8s.io/apimachinery/pkg/api/meta$, k8s.io/client-go/tools/record$, k8s.io/client-go/util/workqueue$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$,
            k8s.io/apimachinery/pkg/labels$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            github.com/cozystack/affinityclass/affinityclass$,
            github.com/cozystack/affinityclass/affinityclass/delivery$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/policy$,
            github.com/cozystack/affinityclass/affinityclass/state$,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$,
            github.com/cozystack/affinityclass/lineage$
          ]
        # From an object to its HelmRelease.
        lineage:
          list-mode: strict
          files:
            - "**/lineage/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, context$, errors$, fmt$, iter$, maps$, math$, slices$, sort$, strconv$, strings$, sync$,
            unicode$, unicode/utf8$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/runtime/schema$,
            k8s.io/apimachinery/pkg/types$
          ]
        # Hops from decoded files.
        lineage-manifest:
          list-mode: strict
          files:
            - "**/lineage/manifest/*.go" # room, pure
            - "!$test"
          allow: [
            bufio$, bytes$, cmp$, context$, encoding/json$, errors$, fmt$, io$, iter$, maps$, math$,
            regexp$, slices$, sort$, strconv$, strings$, unicode$, unicode/utf8$,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$, go.yaml.in/yaml/v3$, sigs.k8s.io/json$,
            k8s.io/apimachinery/pkg/api/meta$, k8s.io/apimachinery/pkg/apis/meta/v1$,
            k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/json$,
            github.com/cozystack/affinityclass/lineage$, github.com/cozystack/affinityclass/affinityclass/bounded$
          ]
        # Hops from cache, memo, then live.
        lineage-cluster:
          list-mode: strict
          files:
            - "**/lineage/cluster/*.go" # room
            - "!$test"
          allow: [
            $gostd,
            github.com/go-logr/logr$, github.com/hashicorp/golang-lru/v2$,
            github.com/hashicorp/golang-lru/v2/expirable$, github.com/prometheus/client_golang/prometheus$,
            golang.org/x/sync/singleflight$, golang.org/x/time/rate$,
            sigs.k8s.io/controller-runtime/pkg/cache$, sigs.k8s.io/controller-runtime/pkg/client$,
            sigs.k8s.io/controller-runtime/pkg/client/apiutil$, sigs.k8s.io/controller-runtime/pkg/manager$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/errors$, k8s.io/apimachinery/pkg/api/meta$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$,
            k8s.io/apimachinery/pkg/runtime$, k8s.io/apimachinery/pkg/runtime/schema$,
            k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/api/validate/content$, k8s.io/apimachinery/pkg/api/validation/path$,
            k8s.io/apimachinery/pkg/util/wait$, k8s.io/client-go/discovery$, k8s.io/client-go/dynamic$, k8s.io/client-go/metadata$,
            k8s.io/client-go/rest$, k8s.io/client-go/restmapper$, k8s.io/client-go/tools/cache$,
            k8s.io/client-go/util/flowcontrol$,
            github.com/cozystack/affinityclass/lineage$
          ]
        # The one decision.
        review:
          list-mode: strict
          files:
            - "**/webhook/review/*.go" # room, pure
            - "!$test"
          allow: [
            bytes$, cmp$, context$, crypto/sha256$, encoding/hex$, encoding/json$, errors$, fmt$, iter$,
            maps$, math$, net/http$, slices$, sort$, strconv$, strings$, sync$, time$, unicode$, unicode/utf8$,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/errors$, k8s.io/apimachinery/pkg/apis/meta/v1$,
            k8s.io/apimachinery/pkg/apis/meta/v1/unstructured$, k8s.io/apimachinery/pkg/labels$,
            k8s.io/apimachinery/pkg/runtime$, k8s.io/apimachinery/pkg/runtime/schema$,
            k8s.io/apimachinery/pkg/types$, k8s.io/apimachinery/pkg/util/validation$,
            k8s.io/apimachinery/pkg/util/validation/field$,
            github.com/cozystack/affinityclass/affinityclass$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/delivery$,
            github.com/cozystack/affinityclass/affinityclass/placement$,
            github.com/cozystack/affinityclass/affinityclass/policy$,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/workload$,
            github.com/cozystack/affinityclass/lineage$
          ]
        # AdmissionReview in, review, AdmissionReview out.
        webhook:
          list-mode: strict
          files:
            - "**/webhook/*.go" # room
            - "!$test"
          allow: [
            $gostd,
            github.com/go-json-experiment/json$, github.com/go-json-experiment/json/jsontext$,
            github.com/go-logr/logr$, github.com/prometheus/client_golang/prometheus$,
            golang.org/x/time/rate$,
            sigs.k8s.io/controller-runtime/pkg/certwatcher$, sigs.k8s.io/controller-runtime/pkg/webhook$,
            sigs.k8s.io/controller-runtime/pkg/webhook/admission$,
            k8s.io/api/admission/v1$, k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/api/errors$,
            k8s.io/apimachinery/pkg/apis/meta/v1$, k8s.io/apimachinery/pkg/runtime$,
            k8s.io/apimachinery/pkg/runtime/schema$, k8s.io/apimachinery/pkg/types$,
            k8s.io/apimachinery/pkg/util/validation/field$,
            github.com/cozystack/affinityclass/lineage$, github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$, github.com/cozystack/affinityclass/webhook/review$
          ]
        # The shell decides as the server does, by review, but is no server.
        affinityctl:
          list-mode: lax
          files:
            - "**/cmd/affinityctl/**"
          deny:
            - pkg: github.com/cozystack/affinityclass/webhook$
              desc: the shell reaches a verdict through webhook/review
            - pkg: github.com/cozystack/affinityclass/affinityclass/reconcile$
              desc: the shell changes nothing by itself
        # The decision on what runs.
        audit:
          list-mode: strict
          files:
            - "**/webhook/audit/*.go" # room
            - "!$test"
          allow: [
            $gostd,
            github.com/evanphx/json-patch/v5$, github.com/go-json-experiment/json, github.com/hashicorp/golang-lru/v2$,
            k8s.io/api/core/v1$, k8s.io/apimachinery/pkg/, k8s.io/client-go/rest$, k8s.io/client-go/util/workqueue$,
            sigs.k8s.io/controller-runtime/pkg/client$,
            github.com/cozystack/affinityclass/affinityclass$,
            github.com/cozystack/affinityclass/affinityclass/binaryaffinity$,
            github.com/cozystack/affinityclass/affinityclass/bounded$,
            github.com/cozystack/affinityclass/affinityclass/policy$,
            github.com/cozystack/affinityclass/affinityclass/delivery$,
            github.com/cozystack/affinityclass/affinityclass/state,
            github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/v1alpha1$,
            github.com/cozystack/affinityclass/affinityclass/workload$,
            github.com/cozystack/affinityclass/lineage, github.com/cozystack/affinityclass/webhook/review$
          ]
        # The page has no answer of its own: it asks the verbs, through an interface.
        page:
          list-mode: strict
          files:
            - "**/cmd/affinityctl/internal/page/*.go" # room
            - "!$test"
          allow: [
            $gostd,
            github.com/hashicorp/golang-lru/v2$, k8s.io/apimachinery/pkg/api/resource$, sigs.k8s.io/yaml$,
            github.com/cozystack/affinityclass/cmd/affinityctl/internal/output$
          ]
        # What tests share is for tests.
        production:
          list-mode: lax
          files:
            - "!$test"
            - "!**/test/**"
          deny:
            - pkg: github.com/cozystack/affinityclass/test
              desc: test support is imported by tests alone
        # Everywhere, tests too.
        everywhere:
          list-mode: lax
          files:
            - "$all"
          deny:
            - pkg: github.com/stretchr/testify
              desc: tests use the standard library and go-cmp
            - pkg: github.com/onsi
              desc: tests use the standard library and go-cmp
            - pkg: github.com/pkg/errors
              desc: errors are wrapped with fmt.Errorf
            - pkg: io/ioutil
              desc: use io and os
            - pkg: math/rand$
              desc: use math/rand/v2, seeded by the test
    # In tokens: about a dozen lines. It compares the files of one package.
    dupl:
      threshold: 100
    # No function is over 60 lines, its first and last among them.
    funlen:
      lines: 58
      statements: -1
    # Clocks and chance make a decision that cannot be repeated: in pure rooms they
    # are arguments.
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|Tick|NewTicker|NewTimer|Sleep)$
          msg: a pure room has no clock, time is passed in
        - pattern: ^rand\..*$
          pkg: ^math/rand(/v2)?$
          msg: a pure room has no chance
    govet:
      enable:
        - nilness
        - unusedwrite
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: context-as-argument
          arguments:
            - allowTypesBefore: "*testing.T,testing.TB"
        - name: error-naming
        - name: receiver-naming
        - name: indent-error-flow
    staticcheck:
      checks:
        - all
  exclusions:
    # Generated files are left alone.
    generated: strict
    # Errors of Close and of printing, where nobody is left to tell.
    presets:
      - std-error-handling
    rules:
      # Only the pure rooms, and not their tests.
      - path-except: (^|/)(config/crd|affinityclass|affinityclass/(v1alpha1|tenant/v1alpha1|bounded|nodeset|policy|workload|delivery|state|binaryaffinity|schedulerconfig|placement|placement/internal/(podinfo|cluster|filter|score)|placement/(surge|maintenance))|lineage|lineage/manifest|webhook/review)/[^/]+\.go$
        linters:
          - forbidigo
      - path: _test\.go$
        linters:
          - dupl
          - errorlint
          - forbidigo
          - funlen
      # A test says what it is about by its name.
      - path: _test\.go$
        text: exported
        linters:
          - revive

formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes:
        - github.com/cozystack/affinityclass
  exclusions:
    generated: strict

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
