# Each script beside this one creates the starting point of the page with the same name.

# class NAME SPEC
class() {
	echo "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: $1}, spec: {$2}}" | kubectl apply -f -
}

# zone_class NAME ZONE
zone_class() {
	class "$1" "nodeSelector: {topology.kubernetes.io/zone: $2}"
}

# labelled_namespace NAME
# It uses kubectl apply, so a later apply of a partial Namespace would remove the label.
labelled_namespace() {
	echo "{apiVersion: v1, kind: Namespace, metadata: {name: $1, labels: {pod-security.kubernetes.io/enforce: baseline}}}" | kubectl apply -f -
}

# govern NAMESPACE DEFAULT ALLOWED
govern() {
	kubectl create namespace "$1"
	restrict "$@"
}

# restrict NAMESPACE DEFAULT ALLOWED
restrict() {
	kubectl annotate --overwrite namespace "$1" "affinity.cozystack.io/default-class=$2" "affinity.cozystack.io/allowed-classes=$3"
	kubectl label namespace "$1" affinity.cozystack.io/enforce=deny affinity.cozystack.io/inject=true
	kubectl wait nsaff namespace -n "$1" --for=create --timeout=2m
	kubectl wait serviceaccount default -n "$1" --for=create --timeout=2m
}

# deploy NAMESPACE NAME [POD SPEC]
deploy() {
	kubectl create deployment "$2" -n "$1" --image=nginx --replicas=2 --dry-run=client -o yaml |
		kubectl patch --local -f - -p "spec: {template: {spec: {${3:-}}}}" -o yaml | kubectl create -f -
	kubectl rollout status deployment "$2" -n "$1" --timeout=2m
}
