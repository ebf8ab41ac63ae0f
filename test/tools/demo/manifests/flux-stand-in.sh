#!/usr/bin/env bash
# Stands in for Flux: renders the chart of a stored HelmRelease with its values, adds the labels by
# which Flux marks the objects of a release, and applies them. It runs no hooks.
#
#   flux-stand-in.sh NAMESPACE NAME
set -euo pipefail
namespace=$1 name=$2
charts=$(dirname "$0")/../../../../charts/examples

field() { kubectl get helmrelease "$name" -n "$namespace" -o "jsonpath={$1}"; }

chart=$(field .spec.chart.spec.chart)
# Helm logs that the chart has cozy-lib as a symbolic link.
field .spec.values |
	helm template "$name" "$charts/$chart" -n "$namespace" --no-hooks -f - 2> >(grep -v 'symbolic link' >&2) |
	kubectl label --local -f - -o json helm.toolkit.fluxcd.io/name="$name" helm.toolkit.fluxcd.io/namespace="$namespace" |
	kubectl apply -n "$namespace" -f -
